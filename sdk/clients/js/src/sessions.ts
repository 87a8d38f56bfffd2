// Client ids and serials, with which the cluster applies a retried write only once.
import { randomBytes } from "node:crypto";

import { GreyError } from "./errors.js";

const WINDOW = 64; // the serials of one client id that the cluster remembers

class Session {
  readonly id = randomBytes(16).toString("hex");
  readonly inFlight = new Set<number>(); // in ascending order
  nextSerial = 1;

  hasRoom(): boolean {
    const [oldest = this.nextSerial] = this.inFlight;
    return this.nextSerial - oldest < WINDOW;
  }
}

/** Uses a further client id while a slow write fills the window, so that it delays no other. */
export class Sessions {
  #sessions: Session[] = [];

  /** `write` gets the headers for all of its attempts. */
  async run<T>(write: (headers: Record<string, string>) => Promise<T>): Promise<T> {
    let session = this.#sessions.find((candidate) => candidate.hasRoom());
    if (!session) this.#sessions.push((session = new Session()));
    const serial = session.nextSerial++;
    session.inFlight.add(serial);
    try {
      return await write({ "Grey-Client-Id": session.id, "Grey-Serial": String(serial) });
    } catch (error) {
      // The other sessions have been idle for longer.
      if (error instanceof GreyError && error.code === "session_expired") this.#sessions = [];
      throw error;
    } finally {
      session.inFlight.delete(serial);
    }
  }
}
