// Long names that come from machines, shortened so that they can still be told apart.

// Returns "configs-ci" for "key:configs-ci:ck_d0f3…". Users and keys without a name stay as they are.
export const formatActor = (actor: string) => /^key:(.+):[^:]+$/.exec(actor)?.[1] ?? actor;

export const Actor = ({ name }: { name: string }) => (
  <span title={formatActor(name) === name ? undefined : name}>{formatActor(name)}</span>
);

const tailLength = 7;

// Pods of one deployment differ only at the end, so a name that does not fit is cut in the middle.
export function InstanceName({ name, title = name }: { name: string; title?: string }) {
  const cut = name.length > 16 ? name.length - tailLength : name.length;
  return (
    <span className="mono" title={title} style={{ display: "inline-flex", maxWidth: "100%", minWidth: 0 }}>
      <span className="ellipsis">{name.slice(0, cut)}</span>
      <span style={{ whiteSpace: "pre" }}>{name.slice(cut)}</span>
    </span>
  );
}
