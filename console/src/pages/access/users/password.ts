// Without letters and digits that are easily taken for one another.
const letters = "abcdefghjkmnpqrstuvwxyz23456789";

// 20 characters, in groups that one can read out. Every letter is equally likely: what is beyond 248 = 8 × 31 is drawn again.
export function generatePassword(): string {
  let text = "";
  while (text.length < 20) {
    const [byte = 255] = crypto.getRandomValues(new Uint8Array(1));
    if (byte < 248) text += letters[byte % letters.length];
  }
  return text.replace(/(.{5})(?=.)/g, "$1-");
}
