import { useState, type ReactNode } from "react";
import { Loader } from "@mantine/core";

import { usePendingPermissions } from "../api/authorization";
import { ErrorAlert } from "../components/ErrorAlert";

// Draws the page once useCan() knows the answers, so that no page claims a missing permission while they load.
export function PermissionGate({ children }: { children: ReactNode }) {
  const pending = usePendingPermissions();
  // A new role can need more data later. The page then stays, with what was typed into it.
  const [isOpen, setOpen] = useState(!pending);
  if (!pending && !isOpen) setOpen(true);
  if (isOpen || !pending) return children;
  return pending.error ? (
    <ErrorAlert error={pending.error} onRetry={() => void pending.refetch()} />
  ) : (
    <Loader m="xl" />
  );
}
