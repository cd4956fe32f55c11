import { defaultKeymap, history, historyKeymap } from "@codemirror/commands";
import { PostgreSQL } from "@codemirror/lang-sql";
import { bracketMatching, HighlightStyle, syntaxHighlighting } from "@codemirror/language";
import { EditorView, keymap, lineNumbers, placeholder } from "@codemirror/view";
import { tags } from "@lezer/highlight";
import { type RefObject, useEffect, useEffectEvent, useRef } from "react";

const colors = HighlightStyle.define([
  { tag: tags.keyword, color: "var(--lead)" },
  { tag: [tags.string, tags.special(tags.string)], color: "var(--good)" },
  { tag: [tags.number, tags.bool, tags.null], color: "var(--warn)" },
  { tag: tags.typeName, color: "var(--info)" },
  { tag: tags.comment, color: "var(--muted)", fontStyle: "italic" },
]);

const look = EditorView.theme({
  "&": { border: "1px solid var(--line)", borderRadius: "8px", background: "var(--inset)" },
  "&.cm-focused": { outline: "2px solid var(--info)" },
  ".cm-scroller": { fontFamily: "var(--mantine-font-family-monospace)", maxHeight: "26rem" },
  ".cm-content": { minHeight: "11rem", padding: "8px 0", caretColor: "var(--mantine-color-text)" },
  ".cm-content:focus-visible": { outline: "none" },
  ".cm-gutters": { background: "none", border: "none", color: "var(--muted)", padding: "0 4px" },
  ".cm-placeholder": { color: "var(--muted)" },
});

/** The text, which outlives the editor, and the part of it that is selected. */
export interface Draft {
  text: string;
  selection: string;
}

/** Tab is not bound, so that it leaves the editor as it leaves any other field. */
export function SqlEditor({ draft, onRun }: { draft: RefObject<Draft>; onRun: () => void }) {
  const parent = useRef<HTMLDivElement>(null);
  const run = useEffectEvent(() => {
    onRun();
    return true;
  });
  useEffect(() => {
    draft.current.selection = "";
    const view = new EditorView({
      parent: parent.current ?? undefined,
      doc: draft.current.text,
      extensions: [
        keymap.of([{ key: "Mod-Enter", run: () => run() }, ...defaultKeymap, ...historyKeymap]),
        history(),
        lineNumbers(),
        bracketMatching(),
        placeholder("SELECT now();"),
        PostgreSQL.language,
        syntaxHighlighting(colors),
        look,
        EditorView.lineWrapping,
        EditorView.contentAttributes.of({ "aria-label": "SQL statements", tabindex: "0" }),
        EditorView.updateListener.of(({ state }) => {
          const { from, to } = state.selection.main;
          draft.current = { text: state.doc.toString(), selection: state.sliceDoc(from, to) };
        }),
      ],
    });
    return () => view.destroy();
  }, [draft]);
  return <div ref={parent} />;
}
