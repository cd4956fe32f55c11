import { type CSSVariablesResolver, createTheme } from "@mantine/core";

export const theme = createTheme({
  fontFamily: "Inter, system-ui, sans-serif",
  headings: { fontWeight: "650", sizes: { h1: { fontSize: "1.5rem" }, h2: { fontSize: "1rem" } } },
  primaryColor: "teal",
  primaryShade: 9,
  defaultRadius: "md",
  respectReducedMotion: true,
  colors: {
    dark: [
      "#e2e8f3",
      "#bcc6d8",
      "#9aa7bd",
      "#6b7890",
      "#303c52",
      "#263145",
      "#1b2537",
      "#131b2a",
      "#0c121e",
      "#080d16",
    ],
  },
  components: {
    Modal: {
      defaultProps: { centered: true, closeButtonProps: { "aria-label": "Close" } },
      styles: { title: { fontWeight: 650 } },
    },
    NumberInput: { defaultProps: { allowDecimal: false, allowNegative: false } },
  },
});

// Mantine's own values for these have less contrast than WCAG AA asks for.
const readable = {
  "--mantine-color-dimmed": "var(--muted)",
  "--mantine-color-placeholder": "var(--muted)",
  "--mantine-color-anchor": "var(--accent)",
  "--mantine-color-error": "var(--bad)",
};

export const cssVariables: CSSVariablesResolver = () => ({
  variables: {},
  light: { ...readable, "--mantine-color-text": "#172033" },
  dark: readable,
});
