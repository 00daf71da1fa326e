// SPDX-License-Identifier: Apache-2.0
// The dialog that replays retained messages to one destination. It shows their number before anything is sent.

import { administer } from "./api.js";
import { h, notify } from "./dom.js";
import { field, formDialog } from "./form-dialog.js";
import { texts } from "./texts.js";

const words = texts.flows.replay;

/**
 * Calls the server until it has gone through the whole range.
 * @param {Record<string, string | boolean>} order
 * @param {string} cursor
 * @param {(count: number) => boolean} goOn
 * @returns {Promise<{count: number, start: string, rest: string, problem: string}>} `rest` is the cursor of what is left
 */
async function run(order, cursor, goOn) {
  const result = { count: 0, start: "", rest: cursor, problem: "" };
  do {
    const { ok, message, data, next } = await administer("POST", "/flows/replay", { ...order, cursor: result.rest });
    if (!ok) return { ...result, problem: message };
    Object.assign(result, { count: result.count + data.messages, start: data.start, rest: next ?? "" });
    if (data.full) return { ...result, problem: words.full };
  } while (result.rest && goOn(result.count));
  return result;
}

/**
 * @param {string[]} labels the destinations to choose from
 * @param {Record<string, string>} filters of a search
 * @param {(text: string) => void} done
 */
export function replayDialog(labels, { since = "", until = "", ...filters }, done) {
  const to = h("select", { id: "replay-to" }, ...labels.map((label) => h("option", { value: label }, label)));
  const from = field(words.since, { value: since, id: "replay-since" }, texts.flows.timeHint);
  const before = field(words.until, { value: until, id: "replay-until" });
  const newIds = h("input", { type: "checkbox", id: "replay-new-ids" });
  const status = h("p", { className: "notice slim", id: "replay-count", role: "status" }, words.counting);
  const order = () => ({
    ...filters,
    to: to.value,
    since: from.input.value.trim(),
    until: before.input.value.trim(),
    new_ids: newIds.checked,
  });
  /** @type {{order: Record<string, string | boolean>, cursor: string} | undefined} */
  let counted;
  let version = 0;
  let replayed = 0;

  async function count() {
    const mine = ++version;
    const asked = order();
    counted = undefined;
    notify(status, words.counting);
    const result = await run(asked, "", () => mine === version && dialog.open);
    if (mine !== version) return;
    notify(
      status,
      result.problem || `${words.count(result.count, asked.to)} ${asked.new_ids ? words.idsNew : words.idsKept}`,
    );
    if (!result.problem) counted = { order: asked, cursor: result.start };
  }

  /** After a failure, the next click continues where this one stopped. */
  async function act() {
    const plan = counted;
    if (!plan) return words.notCounted;
    const result = await run(
      { ...plan.order, confirm: true },
      plan.cursor,
      (sent) => (notify(status, words.done(replayed + sent, plan.order.to)), dialog.open),
    );
    plan.cursor = result.rest;
    replayed += result.count;
    done(words.done(replayed, plan.order.to));
    return result.problem;
  }

  const fields = h(
    "div",
    { className: "stack", oninput: count },
    h("div", { className: "field" }, h("label", { htmlFor: to.id }, words.to), to),
    from.element,
    before.element,
    h("label", { className: "row" }, newIds, words.newIds),
    status,
  );
  const matching = Object.entries(filters).map(([name, value]) => `${name} = ${value}`).join(", ");
  const dialog = formDialog({
    title: words.title,
    about: matching && words.matching(matching),
    submit: words.submit,
    act,
  }, fields);
  count();
}
