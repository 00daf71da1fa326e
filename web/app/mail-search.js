// SPDX-License-Identifier: Apache-2.0
// Searching and clearing the mailbox page by page, and the mails that this browser has opened.

import { administer } from "./api.js";
import { folded } from "./highlight.js";

const pageSize = 50;
const remembered = 5000;

/** @typedef {{id: string, subject: string, from: string, to: string[], state?: string}} Mail */

/** @returns {Set<string>} */
function loadOpened() {
  try {
    return new Set(JSON.parse(localStorage.getItem("opened-mails") ?? "[]"));
  } catch {
    return new Set();
  }
}

const opened = loadOpened();

/** Only a caught mail can be read. @param {Mail} mail */
export const isUnread = (mail) => !mail.state && !opened.has(mail.id);

/** @param {string} id */
export function markRead(id) {
  opened.add(id);
  try {
    localStorage.setItem("opened-mails", JSON.stringify([...opened].slice(-remembered)));
  } catch {
    // Without storage it is remembered until the page is closed.
  }
}

/**
 * Reads pages until enough mails match.
 * @param {{terms: string[], unread: boolean}} filter each term must occur in the subject or an address
 * @param {string} cursor
 */
export async function findMails({ terms, unread }, cursor) {
  /** @param {Mail} mail */
  const matches = (mail) =>
    (!unread || isUnread(mail)) &&
    terms.every((term) => folded([mail.subject, mail.from, mail.to].join("\n")).includes(folded(term)));
  const found = [];
  for (let next = cursor;;) {
    const query = new URLSearchParams({
      limit: String(terms.length || unread ? 500 : pageSize),
      ...(next ? { cursor: next } : {}),
    });
    const answer = await administer("GET", `/mails?${query}`);
    if (!answer.ok) return answer;
    found.push(...answer.data.filter(matches));
    next = answer.next;
    if (!next || found.length >= pageSize) return { ...answer, data: found };
  }
}

/**
 * Deletes the caught mails that match. Records of mails sent by SMTP stay.
 * @param {{terms: string[], unread: boolean}} filter
 * @returns {Promise<{deleted: number, problem: string}>}
 */
export async function deleteMails(filter) {
  /** @type {Mail[]} */
  const mails = [];
  let cursor = "";
  do {
    const answer = await findMails(filter, cursor);
    if (!answer.ok) return { deleted: 0, problem: answer.message };
    mails.push(...answer.data);
    cursor = answer.next;
  } while (cursor);
  let deleted = 0;
  for (const { id } of mails.filter(({ state }) => !state)) {
    const { ok, status, message } = await administer("DELETE", `/mails/${encodeURIComponent(id)}`);
    if (!ok && status !== 404) return { deleted, problem: message };
    deleted += 1;
  }
  return { deleted, problem: "" };
}
