import type { StatementResult } from "../api/types";

// int8, int2, int4, oid, float4, float8 and numeric
const NUMBER_TYPES = new Set([20, 21, 23, 26, 700, 701, 1700]);

export const isNumberType = (oid: number) => NUMBER_TYPES.has(oid);

// A spreadsheet evaluates a cell that starts with one of these signs, also in quotes, after white
// space, or in full width. One that splits at semicolons or tabs may not honour our quotes, so a
// cell can also start after those and after a line break.
const FORMULA = /(^|[;\t\r\n])(?=[^\S\t\r\n]*"*[=+\-@＝＋－＠])/g;

function quote(text: string): string {
  const inert = text.replace(FORMULA, "$1'").replace(/^[\t\r\n]/, "'$&");
  return `"${inert.replaceAll('"', '""')}"`;
}

function cell(value: string | null, type: number): string {
  if (value === null) return "";
  return isNumberType(type) && /^-?\d+(\.\d+)?(e[+-]\d+)?$/.test(value) ? value : quote(value);
}

/** Returns RFC 4180 text with a byte order mark, without which Excel does not assume UTF-8. */
export function toCsv({ columns, rows }: Pick<StatementResult, "columns" | "rows">): string {
  const lines = [
    columns.map((column) => quote(column.name)),
    ...rows.map((row) => columns.map((column, i) => cell(row[i] ?? null, column.type))),
  ];
  return `\ufeff${lines.map((line) => `${line.join(",")}\r\n`).join("")}`;
}
