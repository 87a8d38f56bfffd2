// The TLS context, which follows its files when certificates are renewed.
import { X509Certificate } from "node:crypto";
import { readFileSync, statSync } from "node:fs";
import { resolve } from "node:path";
import { createSecureContext, type SecureContext } from "node:tls";

export class TlsFiles {
  readonly #paths: (string | undefined)[];
  #loadedVersion: string;
  #context: SecureContext;

  constructor(caFile?: string, certFile?: string, keyFile?: string) {
    // Symbolic links stay unresolved: Kubernetes and certbot renew by replacing them.
    this.#paths = [caFile, certFile, keyFile].map((file) => file && resolve(file));
    this.#loadedVersion = this.#version();
    this.#context = createSecureContext(this.#read());
  }

  context(): SecureContext {
    try {
      const version = this.#version();
      if (version !== this.#loadedVersion) {
        const files = this.#read();
        if (files.ca) new X509Certificate(files.ca); // Node.js would accept an empty bundle
        this.#context = createSecureContext(files);
        this.#loadedVersion = version;
      }
    } catch {
      // Keep the last context while a file is missing or incomplete, or the key does not match.
    }
    return this.#context;
  }

  #version(): string {
    const files = this.#paths.flatMap((path) => (path ? [statSync(path)] : []));
    return files.map((file) => file.isFile() && [file.ino, file.size, file.ctimeMs]).join();
  }

  #read(): { ca?: Buffer; cert?: Buffer; key?: Buffer } {
    const [ca, cert, key] = this.#paths.map((path) => (path ? readFileSync(path) : undefined));
    return { ca, cert, key: key ?? cert };
  }
}
