// The form that asks for a token.

import { el, fill } from "./dom.js";
import { sentence } from "./format.js";
import { banner, errorBanner, field } from "./widgets.js";

/**
 * @param {HTMLElement} container
 * @param {object} options
 * @param {(token: string) => Promise<void>} options.signIn
 * @param {string} [options.rejection] Why the previous token stopped working.
 * @param {() => void} [options.cancel] Present if the console is usable without a token.
 */
export function showSignIn(container, { signIn, rejection, cancel }) {
  const failure = el("div", { hidden: !rejection });
  if (rejection) fill(failure, errorBanner(`You were signed out. ${sentence(rejection)}`));
  // Without a name, the field cannot become part of a URL.
  const token = el("input", {
    id: "token",
    type: "password",
    required: true,
    autocomplete: "off",
    placeholder: "grey_… or a JSON Web Token",
  });

  /** @param {SubmitEvent} event */
  async function submit(event) {
    event.preventDefault();
    try {
      await signIn(token.value.trim());
    } catch (error) {
      fill(failure, errorBanner(error));
      failure.hidden = false;
      token.select();
    }
  }

  fill(
    container,
    el(
      "form",
      { id: "sign-in", class: "card stack", onsubmit: submit },
      el("h1", {}, "Sign in"),
      failure,
      field("Access token", token, "It is kept in this tab until you sign out or close the tab."),
      !window.isSecureContext &&
        banner(
          "warn",
          el("strong", {}, "This connection is not encrypted. "),
          "Others on the network could read the token. Without TLS, a node accepts tokens only " +
            "from its own machine, unless access control was enabled with ",
          el("code", { class: "nowrap" }, "--allow-plaintext"),
          ".",
        ),
      el(
        "div",
        { class: "row" },
        el("button", { type: "submit", class: "primary" }, "Sign in"),
        cancel && el("button", { type: "button", onclick: cancel }, "Cancel"),
      ),
      el(
        "p",
        { class: "muted small" },
        "An administrator can create a token with ",
        el("code", {}, "greyctl access token create"),
        ". A browser with a client certificate needs none.",
      ),
    ),
  );
  token.focus();
}
