import { lazy, Suspense } from "react";
import { Skeleton } from "@mantine/core";

import type { DifferenceProps } from "./types";

const DifferenceView = lazy(() => import("./difference/DifferenceView"));

// Two texts side by side, or one above the other on a phone. Lines that are the same are folded.
export function Difference(props: DifferenceProps) {
  return (
    <Suspense fallback={<Skeleton height={200} />}>
      <DifferenceView {...props} />
    </Suspense>
  );
}
