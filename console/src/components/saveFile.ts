// Has the browser save a file that was made on the page.
export function saveFile(name: string, type: string, content: string) {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob([content], { type }));
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}

// A spreadsheet would run what begins with one of these as a formula, and names are chosen by others.
const isFormula = /^[=+\-@\t\r]/;

function cell(value: unknown): string {
  const text = typeof value === "object" ? JSON.stringify(value) : String(value ?? "");
  const escaped = isFormula.test(text) ? `'${text}` : text;
  return /[",\n\r]/.test(escaped) ? `"${escaped.replaceAll('"', '""')}"` : escaped;
}

// Formats rows as CSV, with a byte order mark so that spreadsheets read it as UTF-8.
export const toCsv = (rows: readonly (readonly unknown[])[]) =>
  `\uFEFF${rows.map((row) => row.map(cell).join(",")).join("\r\n")}\r\n`;
