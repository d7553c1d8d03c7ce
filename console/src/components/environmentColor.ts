import type { Schemas } from "../api/client";

// The theme's color for an environment. Red is reserved for failures, so an environment that is stored as red gets the
// nearest color, pink.
export function environmentColor(color: Schemas["Environment"]["color"]): string {
  // eslint-disable-next-line no-restricted-syntax -- a value of the API
  return color === "red" ? "pink" : color === "purple" ? "grape" : color || "gray";
}
