// SPDX-License-Identifier: Apache-2.0
// The Flows view: the overview at `#/flows`, one flow at `#/flows/flow/ACTION`,
// the message search at `#/flows/messages`, and the preview of steps at `#/flows/preview`.

import { h, notify, viewHead } from "../dom.js";
import { flowDetails } from "../flow-details.js";
import { flowOverview } from "../flow-overview.js";
import { flowPreview } from "../flow-preview.js";
import { flowSearch } from "../flow-search.js";
import { outcomeNotice } from "../outcome.js";
import { signInCard } from "../sign-in-card.js";
import { texts } from "../texts.js";

const words = texts.flows;

/**
 * @param {HTMLElement} root
 * @param {import("../flow-search.js").Address & {go: (address: string) => void}} address
 */
export function mount(root, { go, ...first }) {
  const sections = [
    { href: "#/flows", text: words.overview, make: () => flowOverview(go, failed) },
    { href: "#/flows/messages", text: words.messages, make: () => flowSearch(go, tell, failed) },
    { href: "#/flows/preview", text: words.preview.title, make: () => flowPreview(go, failed) },
  ];
  const links = sections.map(({ href, text }) => h("a", { className: "button ghost", href }, text));
  const notice = h("p", { className: "notice slim", id: "flows-notice", role: "status", hidden: true });
  const { element: result, tell } = outcomeNotice("flows-result");
  const content = h("div");
  /** @type {{element: HTMLElement, update?: (address: import("../flow-search.js").Address) => void, leave: () => void} | undefined} */
  let part;
  let shown = "";

  /** @param {{status?: number, message: string}} [answer] */
  function failed(answer) {
    if (answer?.status !== 401 && answer?.status !== 403) {
      return notify(notice, answer && words.unreadable(answer.message));
    }
    part?.leave();
    part = undefined;
    content.replaceChildren(signInCard(words.why, answer));
  }

  /** @param {import("../flow-search.js").Address} address */
  function update({ path: [section, ...path], query }) {
    const action = section === "flow" ? path[0] : undefined;
    const { href: wanted, make } = action
      ? { href: `#/flows/flow/${action}`, make: () => flowDetails(action, tell, failed) }
      : sections.find(({ href }) => href === `#/flows/${section}`) ?? sections[0];
    if (!part || shown !== wanted) {
      shown = wanted;
      part?.leave();
      part = make();
      content.replaceChildren(part.element);
      links.forEach((link, index) => link.setAttribute("aria-current", String(sections[index].href === shown)));
      tell("");
    }
    part.update?.({ path, query });
  }

  root.append(viewHead(words.title, words.about, ...links), notice, result, content);
  update(first);
  return { update, leave: () => part?.leave() };
}
