// A shell command with a button that copies it.

import { el } from "../dom.js";

const FEEDBACK_MS = 1500;

/** @param {string} text */
export function command(text) {
  return el(
    "div",
    { class: "command" },
    el("code", {}, text),
    el("button", { class: "quiet small", "aria-label": `Copy ${text}`, onclick: copy }, "Copy"),
  );
}

/**
 * Points a greyctl command at this page's node.
 * @param {string} text
 */
export function withEndpoint(text) {
  // Brackets, as in an IPv6 address, are special in a shell.
  const { origin } = location;
  return `${text} --endpoint ${/^[\w.:/-]+$/.test(origin) ? origin : `'${origin}'`}`;
}

/** @param {{currentTarget: HTMLElement}} event */
function copy({ currentTarget: button }) {
  // navigator.clipboard exists only in secure contexts. If this fails too, the text stays selected.
  getSelection()?.selectAllChildren(button.previousElementSibling ?? button);
  if (!document.execCommand("copy")) return;
  button.textContent = "Copied";
  setTimeout(() => (button.textContent = "Copy"), FEEDBACK_MS);
}
