import { useCanEverywhere } from "../../../api/authorization";

// Whether the user may send all requests that load and remove the example.
export function useCanUseExample(): boolean {
  const can = useCanEverywhere();
  return (["manage_applications", "edit_draft", "publish", "remove", "reveal"] as const).every(can);
}
