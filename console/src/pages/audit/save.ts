import { api, ask } from "../../api/client";
import { saveFile } from "../../components/saveFile";
import { queryOf, type AuditRecord, type Filters } from "./records";

const columns = [
  "time",
  "actor",
  "address",
  "action",
  "target",
  "outcome",
  "message",
  "before",
  "after",
  "count",
  "revision",
  "request_id",
  "id",
] as const;

// A spreadsheet would run what begins with one of these as a formula, and names are chosen by others.
const isFormula = /^[=+\-@\t\r]/;

function cell(value: AuditRecord[keyof AuditRecord]): string {
  const text = typeof value === "object" ? JSON.stringify(value) : String(value ?? "");
  const harmless = isFormula.test(text) ? `'${text}` : text;
  return /[",\n\r]/.test(harmless) ? `"${harmless.replaceAll('"', '""')}"` : harmless;
}

// The mark at the beginning has spreadsheets read it as UTF-8.
const csv = (records: AuditRecord[]) =>
  `\uFEFF${[columns, ...records.map((record) => columns.map((column) => cell(record[column])))].map((row) => row.join(",")).join("\r\n")}\r\n`;

// All records that match, not only those that are shown.
export async function saveRecords(filters: Filters, format: "csv" | "json") {
  const query = api.GET("/v1/audit", {
    params: { query: queryOf(filters) },
    headers: { Accept: "application/x-ndjson" },
    parseAs: "text",
  });
  const lines = ((await ask<unknown>(query)) as string).split("\n").filter(Boolean);
  const name = `audit-${new Date().toISOString().slice(0, 10)}.${format}`;
  if (format === "json") saveFile(name, "application/json", `[\n${lines.join(",\n")}\n]\n`);
  else saveFile(name, "text/csv;charset=utf-8", csv(lines.map((line) => JSON.parse(line) as AuditRecord)));
}
