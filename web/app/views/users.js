// SPDX-License-Identifier: Apache-2.0
// Who may log in, for an administrator.

import { administer } from "../api.js";
import { h, jointed, notify, sureButton, viewHead, whileVisible } from "../dom.js";
import { field, formDialog } from "../form-dialog.js";
import { keysCard } from "../keys-card.js";
import { outcomeNotice } from "../outcome.js";
import { session } from "../session.js";
import { signInCard } from "../sign-in-card.js";
import { texts } from "../texts.js";

const words = texts.users;
const perPage = 50;

const nameOf = (user) => [user.first_name, user.last_name].filter(Boolean).join(" ");
const day = (time) => h("time", { dateTime: time, title: time }, new Date(time).toLocaleDateString([], { dateStyle: "medium" }));
const newPassword = () => field(words.password, { type: "password", autocomplete: "new-password" }, words.passwordHint);

export function mount(root) {
  const { element: notice, tell } = outcomeNotice("users-notice");
  const unreadable = h("p", { className: "notice slim", id: "users-unreadable", role: "status", "data-tone": "bad", hidden: true });
  const find = h("input", { type: "search", id: "users-find", placeholder: words.find, "aria-label": words.find, autocomplete: "off", oninput: () => turnTo([]) });
  const body = h("tbody", { id: "users-list" });
  const rest = h("p", { className: "hint", hidden: true });
  const previous = h("button", { type: "button", className: "button ghost small", id: "users-previous", hidden: true, onclick: () => turnTo(cursors.slice(0, -1)) }, words.previous);
  const next = h("button", { type: "button", className: "button ghost small", id: "users-next", hidden: true, onclick: () => turnTo([...cursors, nextCursor]) }, words.next);
  const table = h("table", { className: "table people" },
    h("thead", {}, h("tr", {}, ...words.columns.map((name) => h("th", { scope: "col" }, name)), h("td", {}, h("span", { className: "visually-hidden" }, words.actions)))), body);
  const add = h("button", { type: "button", className: "button primary", id: "users-add", onclick: create }, words.add);
  const card = h("section", { className: "card", "aria-label": words.title }, unreadable, notice, table, rest, h("div", { className: "toolbar" }, previous, next));
  const keys = keysCard();
  root.append(viewHead(words.title, find, add), card, keys.element);

  let cursors = [];  // of the pages after the first, up to the one that is shown
  let nextCursor;
  let run = 0;  // the answer to an older request is dropped
  const rows = new Map();  // <tr>s by what they show, so that a refresh leaves alone what is being confirmed

  function turnTo(path) {
    cursors = path;
    previous.disabled = next.disabled = true;
    return readPage();
  }

  async function refresh() {
    await readPage();
    if (!keys.element.hidden) await keys.refresh();
  }

  async function readPage() {
    const mine = ++run;
    const query = new URLSearchParams({ limit: perPage, search: find.value.trim(), cursor: cursors.at(-1) ?? "" });
    const answer = await administer("GET", `/users/details?${query}`, undefined, { quiet: true });
    if (mine !== run) return;
    const refused = answer.status === 401 || answer.status === 403;
    root.querySelector(".sign-in")?.remove();
    keys.element.hidden = card.hidden = add.hidden = find.hidden = refused;
    if (refused) {
      root.append(signInCard(words.why, answer));
      stop();
      return;
    }
    notify(unreadable, answer.ok ? "" : words.unreadable(answer.message));
    if (!answer.ok) return;
    if (!answer.data.length && cursors.length) return await turnTo(cursors.slice(0, -1));
    nextCursor = answer.next;
    previous.hidden = !cursors.length;
    next.hidden = !nextCursor;
    previous.disabled = next.disabled = false;
    show(answer.data);
  }

  function show(users) {
    const kept = new Map(users.map((user) => [JSON.stringify(user), user]));
    for (const [key, row] of rows) if (!kept.has(key)) (row.remove(), rows.delete(key));
    let at = body.firstElementChild;
    for (const [key, user] of kept) {
      if (!rows.has(key)) rows.set(key, rowOf(user));
      if (rows.get(key) === at) at = at.nextElementSibling;
      else body.insertBefore(rows.get(key), at);
    }
    notify(rest, users.length ? "" : words.none);
  }

  /** Does it, says so, and shows how things are then. */
  async function act(method, path, change, done) {
    const answer = await administer(method, path, change);
    if (answer.ok) tell(done);
    else tell(words.didNotWork(answer.message), "bad");
    await refresh();
  }

  function rowOf(user) {
    const path = `/users/${user.id}`;
    const me = session.user?.id === user.id;
    return h("tr", { "data-id": String(user.id) },
      h("td", { className: "muted" }, String(user.id)),
      h("td", {}, h("strong", {}, h("bdi", {}, nameOf(user) || words.nameless)), me ? h("span", { className: "hint" }, ` ${words.you}`) : ""),
      h("td", {}, h("bdi", {}, ...jointed(user.email))),
      h("td", {}, user.roles.join(", ")),
      h("td", {}, h("span", { className: "pill", "data-tone": user.active ? "good" : "quiet" }, user.active ? words.active : words.disabled), user.totp ? h("span", { className: "hint" }, ` ${words.totp}`) : ""),
      h("td", { className: "muted" }, day(user.created_at)),
      h("td", {}, h("div", { className: "toolbar" },
        h("button", { type: "button", className: "button ghost small", onclick: () => toggle(user) }, user.active ? words.disable : words.enable),
        h("button", { type: "button", className: "button ghost small", onclick: () => reset(user) }, words.reset),
        sureButton(words.remove, words.removeSure, "button ghost small risky", () => act("DELETE", path, undefined, words.isRemoved(user.email))))));
  }

  function toggle(user) {
    const change = () => act("PUT", `/users/${user.id}`, { active: user.active ? 0 : 1 }, (user.active ? words.isDisabled : words.isEnabled)(user.email));
    if (session.user?.id !== user.id) return change();
    formDialog({ title: words.disableOwn, about: words.disableOwnAbout, submit: words.disable, act: change });
  }

  function create() {
    const email = field(words.email, { type: "email" });
    const first = field(words.firstName, {});
    const last = field(words.lastName, {});
    const password = newPassword();
    const save = async () => {
      const answer = await administer("POST", "/users", { email: email.input.value.trim(), first_name: first.input.value.trim(), last_name: last.input.value.trim(), password: password.input.value });
      if (!answer.ok) return answer.message;
      tell(words.isAdded(answer.data.email));
      refresh();
    };
    formDialog({ title: words.add, submit: words.add, act: save }, h("div", { className: "stack" }, email.element, h("div", { className: "names" }, first.element, last.element), password.element));
    email.input.focus();
  }

  function reset(user) {
    const password = newPassword();
    const save = async () => {
      const answer = await administer("POST", `/users/${user.id}/password`, { password: password.input.value });
      if (!answer.ok) return answer.message;
      tell(words.isReset(user.email));
    };
    formDialog({ title: words.reset, about: h("bdi", {}, user.email), submit: words.reset, act: save }, password.element);
    password.input.focus();
  }

  const stop = whileVisible(15, refresh);
  return { update() {}, leave: stop };
}
