import { useMayEverywhere } from "../../../api/rights";

// Whether the user may send all requests that load and remove the example.
export function useMayUseExample(): boolean {
  const may = useMayEverywhere();
  return (["manage_applications", "edit_draft", "publish", "remove", "reveal"] as const).every(may);
}
