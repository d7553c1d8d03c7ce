import { lazy, Suspense } from "react";
import { Skeleton } from "@mantine/core";

import type { DiffProps } from "./types";

const DiffView = lazy(() => import("./diff/DiffView"));

// Two texts side by side, or one above the other on a phone. Lines that are the same are folded.
export function Diff(props: DiffProps) {
  return (
    <Suspense fallback={<Skeleton height={200} />}>
      <DiffView {...props} />
    </Suspense>
  );
}
