// SPDX-License-Identifier: Apache-2.0
// What came with a mail: to be saved, and its pictures in the text.

import { bytes, h, save } from "./dom.js";
import { icon } from "./icons.js";
import { texts } from "./texts.js";

const words = texts.mail;

/** @typedef {{name: string, content_type: string, content_id?: string, bytes: number, content: string}} Attachment `content` is Base64 */

/** @param {Attachment} attachment */
function download({ name, content }) {
  // Never as what it says to be: a browser might open it.
  save(
    name,
    new Blob([Uint8Array.from(atob(content), (letter) => letter.charCodeAt(0))], { type: "application/octet-stream" }),
  );
}

/** @param {Attachment[]} attachments */
export const attachmentList = (attachments) =>
  h(
    "ul",
    { className: "plain attachments", "aria-label": words.attachments },
    ...attachments.map((each) =>
      h(
        "li",
        {},
        h(
          "button",
          {
            type: "button",
            className: "button ghost small",
            title: words.save(each.name, each.content_type),
            onclick: () => download(each),
          },
          icon("attachment"),
          h("bdi", { className: "clip" }, each.name),
          h("span", { className: "muted number" }, bytes(each.bytes)),
        ),
      )
    ),
  );

/**
 * The mail's HTML with its own pictures where it names them. Source: RFC 2392
 * @param {string} html
 * @param {Attachment[]} attachments
 */
export function withPictures(html, attachments) {
  const pictures = new Map(
    attachments.filter(({ content_id: id, content_type: type }) => id && /^image\/[\w.+-]+$/i.test(type))
      .map(({ content_id: id, content_type: type, content }) => [id, `data:${type};base64,${content}`]),
  );
  return html.replace(/(=\s*["']?|url\(\s*["']?)cid:([^"'()<>\s]+)/gi, (all, before, id) => {
    const picture = pictures.get(plain(id));
    return picture ? before + picture : all;
  });
}

/** @param {string} id as it stands in an address within HTML */
function plain(id) {
  try {
    return decodeURIComponent(id.replaceAll("&amp;", "&"));
  } catch {
    return id;
  }
}
