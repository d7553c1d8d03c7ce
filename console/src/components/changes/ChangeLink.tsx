import type { ReactNode } from "react";
import { Badge, type AnchorProps } from "@mantine/core";

import type { Change } from "../../api/changes";
import { AnchorLink } from "../links";
import { useChangeFormatters } from "./formatters";
import { useNow } from "./useNow";

export const changeRoute = (number: number) =>
  ({ to: "/changes/$number", params: { number: String(number) } }) as const;

export function ChangeLink({ number, children, ...style }: AnchorProps & { number: number; children?: ReactNode }) {
  const { formatNumber } = useChangeFormatters();
  return (
    <AnchorLink {...changeRoute(number)} inherit {...style}>
      {children ?? formatNumber(number)}
    </AnchorLink>
  );
}

export function StatusBadge({ change }: { change: Change }) {
  const now = useNow(change.baking_until);
  const { color, label } = useChangeFormatters().formatStatus(change, now);
  return (
    <Badge color={color} title={label} maw="100%">
      {label}
    </Badge>
  );
}
