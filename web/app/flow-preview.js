// SPDX-License-Identifier: Apache-2.0
// Runs an action's steps on one message while the user edits them. `#/flows/preview?action=…&id=…` starts with a retained message.

import { administer } from "./api.js";
import { diagnosticNotice } from "./diagnostics.js";
import { debounce, h, notify } from "./dom.js";
import { inputParts, stepError } from "./flow-preview-results.js";
import { texts } from "./texts.js";

const words = texts.flows.preview;

/** @param {HTMLElement} control @param {string} label @param {HTMLElement[]} more */
const labelled = (control, label, ...more) =>
  h("div", { className: "field" }, h("label", { htmlFor: control.id }, label), control, ...more);

/** @param {string} name @returns {HTMLTextAreaElement} */
const editor = (name) =>
  h("textarea", { id: `preview-${name}`, placeholder: words.examples[name], spellcheck: false, autocapitalize: "off" });

/**
 * @param {(address: string, options?: {replace: boolean}) => void} go
 * @param {(answer?: {status?: number, message: string}) => void} failed
 * @returns {{element: HTMLElement, update: (address: import("./flow-search.js").Address) => void, leave: () => void}}
 */
export function flowPreview(go, failed) {
  let [current, id, version, edited, left] = ["", "", 0, false, false];
  /** @type {string[]} */
  let actions = [];
  let tableSteps = 0; // a job's table adds them before those in the editor
  const action = h("select", { id: "preview-action", onchange: () => select(action.value) });
  const [steps, payload, answer] = ["steps", "payload", "answer"].map(editor);
  steps.setAttribute("aria-describedby", "preview-error");
  const key = h("input", {
    id: "preview-key",
    type: "text",
    autocomplete: "off",
    spellcheck: false,
    autocapitalize: "off",
  });
  const tables = h("datalist", { id: "preview-tables" });
  const table = h("input", { id: "preview-table", type: "text", autocomplete: "off", spellcheck: false });
  table.setAttribute("list", tables.id);
  const tableField = labelled(table, words.table, tables, h("p", { className: "hint" }, words.tableHint));
  const pasted = h("div", { className: "stack" }, labelled(payload, words.payload), labelled(key, words.key));
  const retainedId = h("p", { className: "hint" });
  const paste = h(
    "button",
    { type: "button", className: "button small", id: "preview-paste", onclick: usePasted },
    words.paste,
  );
  const retained = h("div", { className: "toolbar", hidden: true }, retainedId, paste);
  const answerField = labelled(answer, words.answer);
  const problem = h("div", { id: "preview-error", role: "status" });
  const status = h("p", { className: "hint", id: "preview-status", role: "status" });
  const results = h("div", { className: "stack", id: "preview-results" });
  const stepLines = () => steps.value.split("\n").filter((line) => line.trim());

  /** @param {string} name */
  function select(name) {
    go(`#/flows/preview?${new URLSearchParams({ action: name })}`, { replace: true });
  }

  function usePasted() {
    select(current);
    payload.focus();
  }

  /** @param {import("./flow-preview-results.js").StepError} error */
  function moveCaret({ step, column }) {
    const line = [...steps.value.matchAll(/[^\n]+/g)].filter(([text]) => text.trim())[step - tableSteps - 1];
    if (!line) return;
    const at = line.index + [...line[0]].slice(0, Math.max(column - 1, 0)).join("").length;
    steps.focus();
    steps.setSelectionRange(at, at);
  }

  /** @param {{table: string, table_steps: number, tables: string[]}} [job] */
  function showTables(job = { table: "", table_steps: 0, tables: [] }) {
    tableSteps = job.table_steps;
    tableField.hidden = !job.tables.length;
    if (!table.value && document.activeElement !== table) table.value = job.table;
    if (tables.textContent !== job.tables.join("")) {
      tables.replaceChildren(...job.tables.map((name) => h("option", {}, name)));
    }
  }

  /** @param {Record<string, any>} data of POST /flows/try */
  function show(data) {
    showTables(data.job);
    const own = data.steps.slice(tableSteps).map((/** @type {string} */ text) => text.replace(/[\r\n]/g, " "));
    if (!edited) steps.value = own.join("\n");
    const inputs = data.inputs ?? [];
    if (id && inputs.length) [payload.value, key.value] = [inputs[0].input.payload ?? "", inputs[0].input.key ?? ""];
    const error = data.error ?? inputs.find((/** @type {Record<string, any>} */ input) => input.error)?.error;
    steps.setAttribute("aria-invalid", String(Boolean(data.error)));
    problem.replaceChildren(
      error ? stepError(error, data.steps, () => moveCaret(error)) : "",
      ...(data.diagnostics ?? []).map(diagnosticNotice),
    );
    notify(status, data.error ? words.invalid : inputs.length ? "" : words.noMessage);
    results.replaceChildren(
      ...inputs.flatMap((/** @type {Record<string, any>} */ input) => inputParts(input, data.steps)),
    );
  }

  function showAnswerField() {
    answerField.hidden = !/^\s*call\b/im.test(steps.value);
  }

  async function run() {
    showAnswerField();
    if (left || !current) return;
    const mine = ++version;
    const reply = await administer("POST", "/flows/try", {
      action: current,
      table: table.value.trim() || undefined,
      steps: edited ? stepLines() : undefined,
      ...(id ? { id } : payload.value && { payload: payload.value, key: key.value || undefined }),
      answer: (!answerField.hidden && answer.value.trim()) || undefined,
    }, { quiet: true });
    if (mine !== version) return;
    results.removeAttribute("aria-busy");
    if (reply.status === 401 || reply.status === 403) return failed(reply);
    if (reply.ok) {
      show(reply.data);
      return showAnswerField();
    }
    steps.removeAttribute("aria-invalid");
    problem.replaceChildren(h("p", { className: "notice slim", "data-tone": "bad" }, reply.message));
    notify(status, words.invalid);
    results.replaceChildren();
  }
  const runSoon = debounce(250, run);

  /** An answer that is under way is stale from the first keystroke on. @param {Event} event */
  function changed({ target }) {
    if (target === action) return;
    version += 1;
    edited ||= target === steps;
    results.setAttribute("aria-busy", "true");
    runSoon();
  }

  function showActions() {
    if (!current && actions.length) return select(actions[0]);
    action.replaceChildren(
      ...[...new Set([...actions, current])].filter(Boolean).map((value) => h("option", { value }, value)),
    );
    action.value = current;
  }

  administer("GET", "/flows", undefined, { quiet: true }).then(
    (/** @type {{ok: boolean, message: string, data: {action: string}[]}} */ reply) => {
      if (left) return;
      failed(reply.ok ? undefined : reply);
      if (!reply.ok) return;
      actions = reply.data.map((flow) => flow.action);
      if (!actions.length) notify(status, `${texts.flows.none} ${texts.flows.noneHint}`);
      showActions();
    },
  );

  const form = h(
    "section",
    { className: "card stack", "aria-label": words.form, oninput: changed },
    labelled(action, texts.flows.search.action),
    tableField,
    labelled(steps, words.steps, h("p", { className: "hint" }, words.about), problem),
    retained,
    pasted,
    answerField,
  );
  return {
    element: h(
      "div",
      { className: "flow-preview" },
      form,
      h("section", { className: "card stack" }, h("h2", {}, words.results), status, results),
    ),
    update({ query }) {
      const wanted = query.get("action") ?? current;
      if (wanted !== current) [steps.value, answer.value, table.value, edited] = ["", "", "", false];
      if (!table.value) tableField.hidden = true;
      [current, id] = [wanted, query.get("id") ?? ""];
      retainedId.textContent = words.retained(id);
      retained.hidden = !id;
      pasted.hidden = Boolean(id);
      showActions();
      run();
    },
    leave() {
      version += 1;
      left = true;
    },
  };
}
