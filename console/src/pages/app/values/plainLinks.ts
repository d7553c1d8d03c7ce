// The table has hundreds of links. Plain ones render many times faster than the router's, and one listener on the table
// opens them without reloading the console.
import type { MouseEvent } from "react";
import { useRouter } from "@tanstack/react-router";

import { encodePath } from "../../../api/paths";
import { formatAddress, type ConfigAddress } from "../../../api/address";
import { consoleBasePath } from "../../../api/basePath";

export const configHref = ({ env, app, cluster, name }: ConfigAddress) =>
  `${consoleBasePath}apps/${[app, env, cluster].map(encodeURIComponent).join("/")}/${encodePath(name)}`;

export const compareHref = (from: ConfigAddress, to: ConfigAddress) =>
  `${consoleBasePath}compare?${new URLSearchParams({ from: formatAddress(from), to: formatAddress(to) }).toString()}`;

export function useLinkClickHandler() {
  const { history } = useRouter();
  return (event: MouseEvent) => {
    const link = (event.target as Element).closest("a");
    // Another tab or window is the browser's matter.
    if (!link || event.button !== 0 || event.metaKey || event.ctrlKey || event.shiftKey || event.altKey) return;
    event.preventDefault();
    history.push(link.getAttribute("href") ?? "");
  };
}
