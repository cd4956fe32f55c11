import type { ReactNode } from "react";
import { words } from "../lib/format";

export type Tone = "good" | "info" | "warn" | "bad" | "lead" | "none";

export function Pill({ tone, children }: { tone: Tone; children: ReactNode }) {
  return (
    <span className="pill" data-tone={tone}>
      {children}
    </span>
  );
}

const PHASE_TONES: Record<string, Tone> = {
  Completed: "good",
  Passed: "good",
  Succeeded: "good",
  Streaming: "good",
  Failed: "bad",
  Error: "warn",
  Pending: "none",
};

export function Phase({ phase = "Pending" }: { phase?: string }) {
  return <Pill tone={PHASE_TONES[phase] ?? "info"}>{words(phase)}</Pill>;
}
