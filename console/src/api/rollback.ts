// Rollbacks of several configs in one revision.
import { api, unwrap, type Schemas } from "./client";
import { emergencyHeader } from "./publishRules";

// Selects what to roll back: a change or a revision (with `force`, even configs that changed again), a scope such as
// prod/shop to a revision or time, or one config to a release.
export type RollbackTarget = (
  | { change?: number | undefined; revision?: number | undefined; force?: boolean }
  | { scope: string; to: string }
  | { scope: string; release: number }
) & { keep_passwords?: boolean | undefined; stop_gray?: boolean | undefined };

export type RollbackPreview = Schemas["RollbackPreview"];

// Previews a rollback. It is not refetched automatically; the server rejects a rollback whose preview is stale.
export const rollbackPreviewQuery = (target: RollbackTarget) => ({
  queryKey: ["rollback", target],
  queryFn: () => unwrap(api.GET("/v1/rollback", { params: { query: target } })),
  gcTime: 0,
  staleTime: Infinity,
  meta: { live: false },
});

// With a title, it opens changes for review instead.
export const rollBack = (
  target: RollbackTarget,
  { revision }: Pick<RollbackPreview, "revision">,
  { comment, title }: { comment?: string; title?: string } = {},
  emergency?: string,
) =>
  unwrap(
    api.POST("/v1/rollback", {
      params: { query: { ...target, previewed: revision, comment: comment || undefined, title } },
      headers: emergencyHeader(emergency),
    }),
  );

// Without showing the preview. Fails if one of the configs has changed since, or if the preview has a warning.
export async function rollBackUnattended(target: RollbackTarget) {
  const preview = await rollbackPreviewQuery(target).queryFn();
  if (
    preview.old_passwords ||
    preview.not_undone ||
    preview.stops ||
    preview.already_undone ||
    preview.undone_rollbacks
  )
    throw new Error("the user must see the preview");
  return rollBack(target, preview);
}

// Returns whether a revision with this audit action can be rolled back. Older records have "gray.promote".
export const isRevertibleAction = (action: string) =>
  ["config.publish", "config.delete", "config.rollback", "config.import", "gray.promote"].includes(action);
