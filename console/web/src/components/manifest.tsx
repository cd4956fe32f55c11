import { ActionIcon, CopyButton } from "@mantine/core";
import type { UseQueryResult } from "@tanstack/react-query";
import { Check, Copy } from "lucide-react";
import type { Preview } from "../api/types";
import { Loaded, Notice } from "./states";

export function CopyIcon({ text, what }: { text: string; what: string }) {
  return (
    <CopyButton value={text}>
      {({ copied, copy }) => (
        <ActionIcon variant="subtle" color="gray" onClick={copy} aria-label={`Copy ${what}`}>
          {copied ? <Check size={15} /> : <Copy size={15} />}
        </ActionIcon>
      )}
    </CopyButton>
  );
}

/** Shows the manifest that a form stands for, and why it would be refused. */
export function Manifest({ preview }: { preview: UseQueryResult<Preview> }) {
  return (
    <Loaded query={preview}>
      {({ yaml, problem }) => (
        <>
          {problem && <Notice tone="warn">{problem}</Notice>}
          {yaml && (
            <div style={{ position: "relative" }}>
              {/* biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard needs it to scroll */}
              <pre className="code mono" tabIndex={0}>
                {yaml}
              </pre>
              <div style={{ position: "absolute", top: 6, right: 6 }}>
                <CopyIcon text={yaml} what="the manifest" />
              </div>
            </div>
          )}
        </>
      )}
    </Loaded>
  );
}
