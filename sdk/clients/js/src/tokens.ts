// The access token, which follows its file when it is rotated.
import { readFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { resolve } from "node:path";

import { ioTimeout, now } from "./timing.js";

const MAX_TOKEN_AGE_MS = 1000;
// A busy thread pool or a stalled file system must not hold up keep-alives.
const LONGEST_READ_MS = 250;

/** The error never quotes the text, which may contain a secret. */
function checkedToken(text: string, subject: string): string {
  if (/^[!-~]+$/.test(text.trim())) return text.trim();
  throw new TypeError(`${subject} must be one word of printable ASCII characters`);
}

export class TokenSource {
  readonly file?: string;
  /** Why the last read of the file failed. */
  problem = "";
  #token?: string;
  #readAt = now();
  #reading?: Promise<void>;

  constructor(token?: string, file?: string) {
    if (token) {
      this.#token = checkedToken(token, "the token");
    } else if (file) {
      // Symbolic links stay unresolved: Kubernetes rotates by replacing them.
      this.file = resolve(file);
      this.#accept(readFileSync(this.file, "utf8"));
    }
  }

  async current(): Promise<string | undefined> {
    return now() - this.#readAt < MAX_TOKEN_AGE_MS ? this.#token : this.reread();
  }

  /** Keeps the last token while the file is missing, empty or malformed. Callers share one read. */
  async reread(): Promise<string | undefined> {
    const { file } = this;
    if (!file) return this.#token;
    await (this.#reading ??= new Promise((proceed) => {
      const cancel = ioTimeout(LONGEST_READ_MS, proceed);
      void this.#load(file).then(() => {
        this.#reading = undefined;
        cancel();
        proceed();
      });
    }));
    return this.#token;
  }

  async #load(file: string): Promise<void> {
    const began = now();
    try {
      this.#accept(await readFile(file, "utf8"));
    } catch (error) {
      this.problem = (error as Error).message;
    }
    this.#readAt = began;
  }

  #accept(text: string): void {
    this.#token = checkedToken(text, `the content of ${this.file}`);
    this.problem = "";
  }
}
