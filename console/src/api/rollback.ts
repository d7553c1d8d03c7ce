// Rollbacks of several configs in one revision.
import { api, ask, type Schemas } from "./client";
import { emergencyHeader } from "./rules";

// What one revision has changed; with `force` also configs that were changed again. Or all of a scope, such as prod/shop,
// back to a revision or a time. Or one config back to a release.
export type Target = (
  | { revision: number; scope?: string | undefined; force?: boolean }
  | { scope: string; to: string }
  | { scope: string; release: number }
) & { keep_passwords?: boolean | undefined };

export type Preview = Schemas["RollbackPreview"];

// It stays as the user has seen it: the node refuses the rollback if it is no longer true.
export const previewQuery = (target: Target) => ({
  queryKey: ["rollback", target],
  queryFn: () => ask(api.GET("/v1/rollback", { params: { query: target } })),
  gcTime: 0,
  staleTime: Infinity,
  meta: { live: false },
});

export const rollBack = (
  target: Target,
  { revision }: Pick<Preview, "revision">,
  comment: string,
  emergency?: string,
) =>
  ask(
    api.POST("/v1/rollback", {
      params: { query: { ...target, previewed: revision, comment: comment || undefined } },
      headers: emergencyHeader(emergency),
    }),
  );

// Without showing the preview. Fails if one of the configs has changed since, or if the preview has a warning.
export async function rollBackNow(target: Target) {
  const preview = await previewQuery(target).queryFn();
  if (preview.old_passwords || preview.not_undone) throw new Error("the user must see the preview");
  return rollBack(target, preview, "");
}

export const proposeRollback = (target: Target, { revision }: Pick<Preview, "revision">, title: string) =>
  ask(
    api.POST("/v1/rollback/change-request", { params: { query: { ...target, previewed: revision } }, body: { title } }),
  );

// Of the action of a revision or of an audit record. A running gray release is abandoned instead.
export const canBeRolledBack = (action: string) =>
  ["config.publish", "config.delete", "config.rollback", "config.import", "gray.promote"].includes(action);
