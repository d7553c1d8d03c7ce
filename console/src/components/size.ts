import { getLanguage } from "../i18n";

const units = ["B", "KiB", "MiB", "GiB", "TiB"];

// "3.2 MiB"
export function formatSize(bytes: number): string {
  let unit = 0;
  for (; bytes >= 1024 && unit < units.length - 1; unit++) bytes /= 1024;
  return `${bytes.toLocaleString(getLanguage(), { maximumFractionDigits: bytes < 10 && unit > 0 ? 1 : 0 })} ${units[unit]}`;
}
