import "@mantine/core/styles.css";
import "uplot/dist/uPlot.min.css";
import "./styles/base.css";
import "./styles/components.css";
import { MantineProvider } from "@mantine/core";
import { QueryClient, QueryClientProvider } from "@tanstack/react-query";
import { createRoot } from "react-dom/client";
import { takeTokenFromLink } from "./api/client";
import { App } from "./app";
import { cssVariables, theme } from "./theme";

takeTokenFromLink();
// Pasting a new link into an open tab changes only the fragment, which loads nothing.
addEventListener("hashchange", () => takeTokenFromLink() && location.reload());

// Queries are polled, so retrying one would only delay its error. The server may be on this
// machine, so the browser's idea of being offline does not count.
const queries = new QueryClient({
  defaultOptions: {
    queries: { retry: false, networkMode: "always" },
    mutations: { networkMode: "always" },
  },
});

createRoot(document.getElementById("root") as HTMLElement).render(
  <MantineProvider theme={theme} cssVariablesResolver={cssVariables} defaultColorScheme="auto">
    <QueryClientProvider client={queries}>
      <App />
    </QueryClientProvider>
  </MantineProvider>,
);
