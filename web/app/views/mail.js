// SPDX-License-Identifier: Apache-2.0
// The mails that were caught, or that went by SMTP; `#/mail/<id>` has one open.

import { administer } from "../api.js";
import { attachmentList, withPictures } from "../attachments.js";
import { debounce, facts, h, notify, sureButton, textBlock, time, viewHead, whileVisible } from "../dom.js";
import { highlighted } from "../highlight.js";
import { icon } from "../icons.js";
import { mailFrame } from "../mail-frame.js";
import { deleteMails, findMails, isUnread, markRead } from "../mail-search.js";
import { outcomeNotice } from "../outcome.js";
import { pagedList } from "../paged.js";
import { tabbed } from "../tabs.js";
import { texts } from "../texts.js";
import { timeline } from "../trace.js";

const words = texts.mail;
const tones = { caught: "quiet", sending: "warn", sent: "good", undecided: "warn", unsent: "bad" };

const people = (value) => (Array.isArray(value) ? value.join(", ") : String(value ?? ""));
const address = (id) => `#/mail${id ? `/${encodeURIComponent(id)}` : ""}`;
const statePill = (mail) => h("span", { className: "pill", "data-tone": tones[mail.state ?? "caught"] }, words.states[mail.state ?? "caught"]);
/** For how many of its recipients the server refused a mail that it took for others. */
const refusedPill = ({ refused }) => (refused?.length ? h("span", { className: "pill", "data-tone": "bad" }, words.refused(refused.length)) : "");

/** The head of a message as [name, value], folded lines joined. Source: RFC 5322 section 2.2.3 */
function headersOf(source) {
  const [head] = source.split(/\r?\n\r?\n/, 1);
  return head.replace(/\r?\n(?=[ \t])/g, "").split(/\r?\n/).filter(Boolean).map((line) => {
    const colon = line.indexOf(":");
    return [line.slice(0, colon), line.slice(colon + 1).trim()];
  });
}

const parts = {
  html: (mail) => mailFrame(withPictures(mail.html, mail.attachments ?? [])),
  plain: (mail) => textBlock(mail.plain),
  headers: (mail) => facts(headersOf(mail.source)),
  source: (mail) => textBlock(mail.source, { dir: "ltr" }),
  journey: (mail) => (mail.hops?.length ? timeline(mail.hops) : h("p", { className: "hint" }, words.noJourney)),
};

/** What can be done with a caught mail. */
function actions(mail, { deleted }) {
  const path = `/mails/${encodeURIComponent(mail.id)}`;
  const to = h("input", { id: "mail-release-to", type: "email", placeholder: words.releaseHint, "aria-label": words.releaseTo, autocomplete: "off" });
  const result = h("p", { className: "hint", id: "mail-result", role: "status" });
  const onsubmit = async (event) => {
    event.preventDefault();
    notify(result, words.releasing);
    const { ok, message } = await administer("POST", `${path}/release`, to.value.trim() ? { to: to.value.trim() } : {});
    notify(result, ok ? message : words.notReleased(message));
  };
  const release = h("form", { className: "row grow", id: "mail-release-form", onsubmit }, to, h("button", { className: "button", type: "submit" }, words.release));
  const remove = sureButton(words.delete, words.deleteSure, "button ghost risky", async () => {
    const { ok, message, status } = await administer("DELETE", path);
    if (ok || status === 404) deleted();
    else notify(result, message);
  });
  remove.id = "mail-delete";
  return h("div", { className: "mail-actions" }, release, remove, result);
}

export function mount(root, { path, go }) {
  let open = path[0] ?? "";
  const notice = h("p", { className: "notice slim", id: "mail-notice", role: "status", hidden: true });
  const rows = h("ul", { className: "plain mails", id: "mail-list", "aria-label": words.label });
  const more = h("button", { type: "button", className: "button ghost wide", id: "mail-more", hidden: true }, texts.list.more);
  const refresh = h("button", { type: "button", className: "button ghost", id: "mail-refresh" }, icon("refresh"), texts.list.refresh);
  const detail = h("section", { className: "card detail", id: "mail", "aria-labelledby": "mail-subject" });
  const split = h("div", { className: "split mail-split" }, h("section", { className: "card", "aria-label": words.label }, notice, rows, more), detail);

  const search = h("input", { id: "mail-search", type: "search", placeholder: words.search, "aria-label": words.search, autocomplete: "off", spellcheck: false });
  const unread = h("input", { id: "mail-unread", type: "checkbox" });
  const outcome = outcomeNotice("mail-outcome");
  const filter = () => ({ terms: search.value.split(/\s+/).filter(Boolean), unread: unread.checked });
  const none = h("span", {}, `${words.none} ${words.noneHint}`);

  const list = pagedList({
    read: (cursor) => findMails(filter(), cursor), list: rows, more, notice,
    // What changes makes another row.
    key: (mail) => [mail.id, mail.state, mail.attempts, mail.refused?.length].join(" "),
    row: (mail) =>
      h("li", { "data-id": mail.id },
        h("a", { className: isUnread(mail) ? "mail-row unread" : "mail-row", title: isUnread(mail) ? words.unread : undefined, href: address(mail.id), "aria-current": mail.id === open ? "true" : undefined },
          h("strong", { className: "clip", dir: "auto" }, ...highlighted(mail.subject || words.noSubject, filter().terms)), time(mail.created_at),
          h("span", { className: "hint clip", dir: "auto" }, words.to(people(mail.to))), refusedPill(mail) || (mail.state ? statePill(mail) : ""))),
    empty: none, failing: words.unreadable,
  });

  function showSmtp(mail, place) {
    const refused = (mail.refused ?? []).map(({ address, answer, waiting }) => [address, waiting ? `${answer} · ${words.triedAgain}` : answer]);
    place.append(
      facts([[words.states[mail.state], words.about[mail.state]], ...(mail.answer ? [[words.answer, mail.answer]] : [])]),
      refused.length ? h("div", { id: "mail-refused" }, h("h3", {}, words.refusedTitle), facts(refused)) : "",
      mail.hops?.length ? h("div", {}, h("h3", {}, words.parts.journey), timeline(mail.hops, mail.state === "sent" ? mail.updated_at : undefined)) : "");
  }

  async function showDetail() {
    const id = open;
    for (const link of rows.querySelectorAll("a")) {
      if (link.parentElement.dataset.id === id) link.setAttribute("aria-current", "true");
      else link.removeAttribute("aria-current");
    }
    split.classList.toggle("open", Boolean(id));
    if (!id) {
      detail.replaceChildren(h("p", { className: "empty", id: "mail-subject" }, icon("mail"), words.choose));
      return;
    }
    const { ok, message, data: mail } = await administer("GET", `/mails/${encodeURIComponent(id)}`);
    if (id !== open) return;
    if (ok) {
      markRead(id);
      const link = rows.querySelector(`[data-id="${CSS.escape(id)}"] a`);
      link?.classList.remove("unread");
      link?.removeAttribute("title");
    }
    const title = h("h2", { id: "mail-subject", tabIndex: -1, dir: "auto" }, ok ? mail.subject || words.noSubject : words.notThere);
    const close = h("a", { className: "button bare small close", href: address(""), "aria-label": words.close, title: words.close }, icon("close"));
    const head = h("div", { className: "detail-head" }, h("div", { className: "row" }, title, close));
    if (!ok) {
      detail.replaceChildren(head, h("div", { className: "detail-body" }, h("p", { className: "notice slim" }, message)));
      title.focus({ preventScroll: true });
      return;
    }
    head.append(
      h("p", { className: "hint", id: "mail-people", dir: "auto" }, `${people(mail.from)} → ${people(mail.to)}`),
      h("p", { className: "row mail-state" }, statePill(mail), refusedPill(mail), h("span", { className: "hint" }, time(mail.created_at), mail.attempts ? ` · ${words.tries(mail.attempts)}` : "")));
    if (mail.attachments?.length) head.append(attachmentList(mail.attachments));
    if (mail.source === undefined) {
      const body = h("div", { className: "detail-body" });
      showSmtp(mail, body);
      detail.replaceChildren(head, body);
    } else {
      const body = tabbed({ label: words.partsLabel, names: words.parts, id: "mail-part", className: "detail-body", show: (name, panel) => panel.replaceChildren(parts[name](mail)) });
      body.select(mail.html ? "html" : "plain");
      const deleted = () => {
        list.drop(mail);
        list.refresh();
        go(address(""), { replace: true });
      };
      detail.replaceChildren(head, body.tabs, body.panel, actions(mail, { deleted }));
    }
    title.focus({ preventScroll: true });
  }

  refresh.addEventListener("click", list.refresh);
  async function clear() {
    const { deleted, problem } = await deleteMails(filter());
    outcome.tell(`${words.deleted(deleted)} ${problem}`, problem ? "bad" : "good");
    go(address(""), { replace: true });
    list.restart();
  }
  const [deleteAll, deleteMatches] = [words.deleteAll, words.deleteMatches].map((label) => sureButton(label, words.deleteSure, "button ghost risky", clear));
  deleteAll.id = "mail-delete-all";
  deleteMatches.id = "mail-delete-matches";
  deleteMatches.hidden = true;
  const reload = debounce(250, list.restart);
  function changeFilter() {
    deleteAll.hidden = unread.checked || filter().terms.length > 0;
    deleteMatches.hidden = !deleteAll.hidden;
    none.textContent = deleteAll.hidden ? words.noMatch : `${words.none} ${words.noneHint}`;
    reload();
  }
  const filters = h("div", { className: "mail-filters", role: "search", oninput: changeFilter }, search, h("label", { className: "row" }, unread, words.unread));
  root.append(viewHead(words.title, refresh, deleteAll, deleteMatches), outcome.element, filters, split);
  showDetail();
  const stop = whileVisible(5, list.refresh);

  return {
    update({ path }) {
      const before = open;
      open = path[0] ?? "";
      if (open === before) return;
      showDetail();
      if (!open) rows.querySelector(`[data-id="${CSS.escape(before)}"] a`)?.focus();
    },
    leave() {
      open = "";
      stop();
    },
  };
}
