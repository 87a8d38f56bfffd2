// Endpoints and credentials, from options or from the environment variables that greyctl reads.
import { TlsFiles } from "./tls.js";
import { TokenSource } from "./tokens.js";

export type Endpoints = string | readonly string[];

export interface Credentials {
  token?: string;
  /** Reread once a second at most, and after a denial, so that the token can be rotated. */
  tokenFile?: string;
  /** The CA bundle (PEM). With it or `certFile`, an endpoint without a scheme uses HTTPS. */
  caFile?: string;
  certFile?: string;
  keyFile?: string;
}

export interface Endpoint {
  isTls: boolean;
  host: string;
  port: number;
  name: string;
}

const DEFAULT_PORT = 8080;

// The URL class would drop an explicit port 80 or 443.
const ENDPOINT = /^(?:(https?):\/\/)?(?:\[([^\]]+)\]|([^:/?#@[\]]+))(?::(\d+))?\/?$/i;

function parseEndpoint(text: string, defaultScheme: string): Endpoint {
  const [, scheme = defaultScheme, ipv6, host = ipv6, port = DEFAULT_PORT] =
    ENDPOINT.exec(text) ?? [];
  if (!host || Number(port) < 1 || Number(port) > 65535) {
    throw new TypeError(`endpoint '${text}' must have the form [http[s]://]HOST[:PORT]`);
  }
  return { isTls: scheme.toLowerCase() === "https", host, port: Number(port), name: text };
}

export class Settings {
  readonly endpoints: Endpoint[];
  readonly tls?: TlsFiles;
  readonly token: TokenSource;

  constructor(endpoints: Endpoints | undefined, credentials: Credentials) {
    const { env } = process;
    const ca = credentials.caFile ?? env.GREY_CACERT;
    const cert = credentials.certFile ?? env.GREY_CERT;
    const key = credentials.keyFile ?? (credentials.certFile ? "" : env.GREY_KEY);
    if (key && !cert) throw new TypeError("keyFile requires certFile");

    if (![endpoints ?? ""].flat().every((each) => typeof each === "string")) {
      throw new TypeError(
        "in new Client(endpoints, options), 'endpoints' must be a string or an array of strings",
      );
    }
    const list = String(endpoints ?? (env.GREY_ENDPOINTS || "127.0.0.1"));
    const texts = [...new Set(list.match(/[^,\s]+/g))];
    this.endpoints = texts.map((text) => parseEndpoint(text, ca || cert ? "https" : "http"));
    if (texts.length === 0) throw new TypeError("the list of endpoints is empty");
    // The variables may be meant for another cluster.
    const wantsTls = credentials.caFile || credentials.certFile || credentials.keyFile;
    if (this.endpoints.some((endpoint) => endpoint.isTls)) {
      this.tls = new TlsFiles(ca, cert, key);
    } else if (wantsTls) {
      throw new TypeError(
        "caFile, certFile and keyFile require TLS, but every endpoint is http://; use https://",
      );
    }

    let { token, tokenFile } = credentials;
    if (token && tokenFile) throw new TypeError("pass either token or tokenFile");
    if (!token && !tokenFile) [token, tokenFile] = [env.GREY_TOKEN, env.GREY_TOKEN_FILE];
    this.token = new TokenSource(token, tokenFile);
  }
}
