// Starts the console, and switches between the sign-in form and the pages.

import * as access from "./access/page.js";
import { showConnection } from "./cluster/connection.js";
import { followCluster } from "./cluster/feeds.js";
import { el } from "./dom.js";
import * as inventory from "./inventory/page.js";
import * as keys from "./keys/page.js";
import * as keyspaces from "./keyspaces/page.js";
import * as leases from "./leases/page.js";
import * as locks from "./locks/page.js";
import * as members from "./members/page.js";
import * as overview from "./overview/page.js";
import * as quotas from "./quotas/page.js";
import { Router } from "./router.js";
import { mayAccessCluster, Session } from "./session.js";
import * as shards from "./shards/page.js";
import { showSignIn } from "./sign_in.js";
import { startTheme } from "./theme.js";
import { TopBar } from "./top_bar.js";
import { emptyState } from "./widgets.js";

/** @typedef {import("./session.js").Identity} Identity */

// All pages are loaded up front, because they must still open after the node has gone down.
const ROUTES = [
  { path: "/", title: "Overview", page: overview },
  { path: "/shards", title: "Shards", page: shards },
  { path: "/members", title: "Members", page: members },
  { path: "/inventory", title: "Inventory", page: inventory },
  { path: "/keys", title: "Keys", page: keys },
  { path: "/locks", title: "Locks", page: locks },
  { path: "/leases", title: "Leases", page: leases },
  { path: "/keyspaces", title: "Keyspaces", page: keyspaces },
  { path: "/quotas", title: "Quotas", page: quotas },
  { path: "/access", title: "Access", page: access },
];

startTheme();

/** @type {Identity | null} */
let identity = null;
let lifetime = new AbortController();

const outlet = el("main", { tabindex: -1 }, emptyState("Connecting…"));
const connection = el("div", { id: "connection" });
const topBar = new TopBar({ signIn: () => openSignIn(), signOut: () => session.signOut() });
const router = new Router(outlet, ROUTES, (route) => {
  document.title = `${route?.title ?? "Page not found"} · Grey`;
  topBar.showRoutes(ROUTES, route);
});
const session = new Session((state) => {
  identity = state.identity;
  if (state.locked || state.rejection) openSignIn(state.rejection);
  else openPages();
});

function openPages() {
  router.stop();
  lifetime.abort();
  lifetime = new AbortController();
  // Polling without the permission would only fill the audit log with denials.
  if (mayAccessCluster(identity, "read")) {
    followCluster(lifetime.signal);
    showConnection(topBar.state, connection, lifetime.signal);
  }
  topBar.showIdentity(identity);
  router.start(identity);
}

/** @param {string} [rejection] */
function openSignIn(rejection) {
  router.stop();
  lifetime.abort();
  document.title = "Sign in · Grey";
  topBar.showRoutes([]);
  topBar.showIdentity(null);
  showSignIn(outlet, {
    rejection,
    signIn: (token) => session.signIn(token),
    cancel: identity ? openPages : undefined,
  });
}

document.body.append(
  el("button", { class: "skip", onclick: () => outlet.focus() }, "Skip to content"),
  el("div", { class: "masthead" }, topBar.element, connection),
  outlet,
);
