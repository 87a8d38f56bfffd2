// The access page: the mode, the user's own rights, and for an admin the roles, tokens and grants.

import { requestJson } from "../api.js";
import { mountClusterPage } from "../cluster/cluster_page.js";
import { SLOW_INTERVAL_MS } from "../cluster/feeds.js";
import { el, patch } from "../dom.js";
import { Feed } from "../feed.js";
import { formatCount, formatList, formatTime, sentence } from "../format.js";
import { fromText } from "../keys/bytes.js";
import { bytesList } from "../keys/store.js";
import { visibleKey } from "../keys/visible.js";
import { RowPager } from "../paging.js";
import { isRestricted } from "../session.js";
import { badge, banner, card, emptyState, facts, table } from "../widgets.js";

/** @typedef {import("../session.js").Identity} Identity */
/** @typedef {{name: string, built_in: boolean, cluster: string, rate: number}} Role */
/** @typedef {{identity: string, roles: string[]}} Grant */

/**
 * @typedef {object} Token
 * @property {string} name
 * @property {string[]} roles
 * @property {number} created_at_ms
 * @property {number | null} expires_at_ms
 * @property {boolean} expired
 */

/** @typedef {{warnings?: string[], roles: Role[], tokens: Token[], grants: Grant[]}} Rules */

const ROWS_PER_PAGE = 25;
const SHOWN_PREFIXES = 4;

/** @type {Record<string, [import("../widgets.js").Tone, string] | undefined>} */
const MODES = {
  off: ["warn", "Every client may do everything. Turn it on with greyctl access enable."],
  "audit-only": ["warn", "Requests that the rules forbid are logged, but still served."],
  enforced: ["ok", "Requests that the rules forbid are denied."],
};

/**
 * `rules` is null unless the identity may read them.
 * @param {import("../api.js").RequestOptions} options
 * @returns {Promise<{identity: Identity, rules: Rules | null}>}
 */
async function readAccess(options) {
  const get = (/** @type {string} */ name) => requestJson(`/v1/access/${name}`, options);
  const identity = await get("whoami");
  if (isRestricted(identity)) return { identity, rules: null };
  const [{ warnings }, { roles }, { tokens }, { grants }] = await Promise.all(
    ["status", "roles", "tokens", "grants"].map(get),
  );
  return { identity, rules: { warnings, roles, tokens, grants } };
}

/** @param {string} text */
function name(text) {
  return visibleKey(fromText(text));
}

function none() {
  return el("span", { class: "muted" }, "none");
}

/** @param {string[]} roles */
function roleNames(roles) {
  return roles.length > 0 ? name(formatList(roles, 10)) : none();
}

/**
 * @param {Role | Identity} rights
 * @param {"read" | "write"} access
 */
function prefixes(rights, access) {
  const all = bytesList(rights, access);
  if (all.length === 0) return none();
  if (all.includes("")) return el("span", { class: "nowrap" }, "all keys");
  const items = all.map((prefix) => el("li", {}, visibleKey(prefix)));
  const list = el("ul", { class: "plain-list" }, items);
  if (all.length <= SHOWN_PREFIXES) return list;
  return el("details", {}, el("summary", {}, `${formatCount(all.length)} prefixes`), list);
}

/** @param {Identity} identity */
function overview(identity) {
  const [tone, meaning] = MODES[identity.mode] ?? ["neutral", ""];
  /** @type {[string, import("../dom.js").Child][]} */
  const entries = [
    ["Mode", [badge(tone, identity.mode), " ", meaning]],
    ["You are", name(identity.identity)],
  ];
  if (identity.mode !== "off") {
    entries.push(
      ["Your roles", roleNames(identity.roles)],
      ["You may read", prefixes(identity, "read")],
      ["You may write", prefixes(identity, "write")],
      ["Cluster permission", identity.cluster],
    );
  }
  const body = el("div", { class: "card-body" }, facts(entries));
  return card("Access control", "Change the rules with greyctl access", body);
}

/** @param {Role[]} roles */
function roleTable(roles) {
  return table(roles, (role) => role.name, [
    { title: "Role", cell: (role) => name(role.built_in ? `${role.name} (built in)` : role.name) },
    { title: "Reads", cell: (role) => prefixes(role, "read") },
    { title: "Writes", cell: (role) => prefixes(role, "write") },
    { title: "Cluster", cell: (role) => (role.cluster === "none" ? none() : role.cluster) },
    {
      title: "Requests per second",
      number: true,
      cell: ({ rate }) => (rate ? formatCount(rate) : "unlimited"),
    },
  ]);
}

/** @param {Token[]} tokens */
function tokenTable(tokens) {
  /** @param {Token} token */
  const expiry = ({ expires_at_ms: at, expired }) =>
    at === null ? "never" : [expired && badge("bad", "expired"), " ", formatTime(at)];
  return table(tokens, (token) => token.name, [
    { title: "Token", cell: (token) => name(token.name) },
    { title: "Roles", cell: (token) => roleNames(token.roles) },
    { title: "Created", number: true, cell: (token) => formatTime(token.created_at_ms) },
    { title: "Expires", number: true, cell: expiry },
  ]);
}

/** @param {Grant[]} grants */
function grantTable(grants) {
  return table(grants, (grant) => grant.identity, [
    { title: "Identity", cell: (grant) => name(grant.identity) },
    { title: "Roles", cell: (grant) => roleNames(grant.roles) },
  ]);
}

/**
 * @template Row
 * @param {string} title
 * @param {Row[]} rows
 * @param {(rows: Row[]) => HTMLElement} tableOf
 * @param {RowPager} pager
 * @param {string} hint For an empty list.
 */
function section(title, rows, tableOf, pager, hint) {
  if (rows.length === 0) return card(title, null, el("p", { class: "card-body muted" }, hint));
  const count = `${formatCount(rows.length)} in all`;
  return card(title, count, tableOf(pager.visible(rows)), pager.buttons(rows));
}

/**
 * @param {HTMLElement} container
 * @param {import("../router.js").PageContext} context
 */
export function mount(container, context) {
  const content = el("div", { class: "stack listing" });
  const pagers = Array.from({ length: 3 }, () => new RowPager(ROWS_PER_PAGE, () => render()));
  /** @param {Rules} rules */
  const sections = ({ roles, tokens, grants }) => [
    section("Roles", roles, roleTable, pagers[0], "No roles."),
    section("Tokens", tokens, tokenTable, pagers[1], "None yet; see greyctl access token create."),
    section(
      "Grants",
      grants,
      grantTable,
      pagers[2],
      "None yet. greyctl access grant gives roles to client certificates and anonymous clients.",
    ),
  ];
  const render = mountClusterPage(container, context, {
    title: "Access",
    permission: { lacks: null, title: "You may not view the access rules", advice: "Sign in." },
    feed: new Feed(readAccess),
    intervalMs: SLOW_INTERVAL_MS,
    content: [content],
    render({ identity, rules }) {
      patch(
        content,
        rules?.warnings?.map((warning) => banner("warn", sentence(warning))),
        overview(identity),
        rules
          ? sections(rules)
          : el(
              "div",
              { id: "denied", class: "card" },
              emptyState("Only an admin may view the roles, tokens and grants"),
            ),
      );
    },
  });
}
