// The encryption of the copy on disk. docs/reference/client-protocol.md has the format.
import { createCipheriv, createDecipheriv, hkdfSync, randomBytes } from "node:crypto";

const HEADER = "config-center copy 1\n";
const SALT_BYTES = 16;
const NONCE_BYTES = 12;
const TAG_BYTES = 16;

/** Returns whether the content has the header of an encrypted copy. */
export function isEncrypted(content: Buffer): boolean {
  return content.toString("latin1", 0, HEADER.length) === HEADER;
}

/** Returns the content of an encrypted copy. */
export function encrypt(body: string, key: string): Buffer {
  const [salt, nonce] = [randomBytes(SALT_BYTES), randomBytes(NONCE_BYTES)];
  const cipher = createCipheriv("aes-256-gcm", deriveKey(key, salt), nonce);
  return Buffer.concat([Buffer.from(HEADER), salt, nonce, cipher.update(body), cipher.final(), cipher.getAuthTag()]);
}

/** Returns nothing if the content is damaged, or was encrypted with another key. */
export function decrypt(content: Buffer, key: string): string | undefined {
  const salt = content.subarray(HEADER.length, HEADER.length + SALT_BYTES);
  const rest = content.subarray(HEADER.length + SALT_BYTES);
  try {
    const nonce = rest.subarray(0, NONCE_BYTES);
    const decipher = createDecipheriv("aes-256-gcm", deriveKey(key, salt), nonce, { authTagLength: TAG_BYTES });
    decipher.setAuthTag(rest.subarray(-TAG_BYTES));
    return Buffer.concat([decipher.update(rest.subarray(NONCE_BYTES, -TAG_BYTES)), decipher.final()]).toString();
  } catch {
    return undefined;
  }
}

function deriveKey(key: string, salt: Buffer): Buffer {
  return Buffer.from(hkdfSync("sha256", key, salt, HEADER, 32));
}
