import type { ScriptResult } from "../api/types";

type Run = (sql: string) => Promise<ScriptResult>;

const QUOTES_AND_COMMENTS = /'[^']*'|"[^"]*"|--[^\n\r]*/g;

/**
 * Returns whether the server cannot find a second statement in the text. Where backslashes, dollar
 * quotes or block comments could hide where a string ends, every semicolon counts.
 */
export function isOneStatement(sql: string): boolean {
  const blank = (token: string) => (token.startsWith("--") ? " " : "?");
  const visible = /\\|\$\D|\/\*/.test(sql) ? sql : sql.replace(QUOTES_AND_COMMENTS, blank);
  return !/;\s*[^\s;]/.test(visible);
}

/** Makes the positions in messages count from the user's text, which followed `prefix`. */
function withoutPrefix(result: ScriptResult, prefix: string): ScriptResult {
  const { error } = result;
  const statements = result.statements.filter((statement) => statement.tag === "EXPLAIN");
  const position = Math.max(0, (error?.position ?? 0) - prefix.length);
  return { ...result, statements, error: error && { ...error, position } };
}

/** Asks for the plan of one statement. With `analyze` it runs the statement, and rolls it back. */
export async function explain(run: Run, sql: string, analyze: boolean): Promise<ScriptResult> {
  if (!isOneStatement(sql)) {
    throw new Error("Select one statement to explain, without a semicolon inside it.");
  }
  const prefix = `EXPLAIN (${analyze ? "ANALYZE, " : ""}FORMAT JSON) `;
  if (!analyze) return withoutPrefix(await run(prefix + sql), prefix);

  // Any answer tells whether a transaction is open.
  const state = await run("SHOW transaction_isolation");
  if (state.error) return state;
  const [begin, undo] =
    state.transaction === "idle"
      ? ["BEGIN", "ROLLBACK"]
      : ["SAVEPOINT console_explain", "ROLLBACK TO console_explain; RELEASE console_explain"];
  const begun = await run(begin);
  if (begun.error) return begun;
  // One request runs and undoes it, so no lost answer leaves changes that could be committed.
  const result = withoutPrefix(await run(`${prefix}${sql}\n;${undo}`), prefix);
  if (!result.error || result.lost) return result;
  const { transaction, lost } = await run(undo);
  return { ...result, transaction, lost };
}
