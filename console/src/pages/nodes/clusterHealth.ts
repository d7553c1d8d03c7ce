// How many failures the cluster tolerates with its current members.
import type { Member, NodeStatus } from "./queries";

export const majority = (voters: number) => Math.floor(voters / 2) + 1;

export const isVoter = (member: Member) => member.membership === "voter";

// Returns whether the node is stalled, much slower than its peers, or has been stale for a long time.
export const isLagging = (member: Member) => Boolean(member.stalled || member.slow || member.left_behind);

export interface ClusterHealth {
  members: Member[];
  voters: number;
  lost: Member[]; // that do not answer the leader, observers too
  lagging: Member[];
  unknown: Member[]; // about which there is no answer from the leader
  faultTolerance: number; // how many more voters may be lost before changes stop
}

export function computeClusterHealth({ members }: NodeStatus): ClusterHealth {
  const voters = members.filter(isVoter);
  const lost = members.filter((member) => member.reachable === false);
  return {
    members,
    voters: voters.length,
    lost,
    lagging: members.filter(isLagging),
    unknown: members.filter((member) => member.reachable === undefined),
    faultTolerance: voters.length - lost.filter(isVoter).length - majority(voters.length),
  };
}

// Nodes have names, or numbers if no name is configured.
export const nodeName = (t: (key: "node", values: { id: string | number }) => string, id: string | number) =>
  /^\d+$/.test(String(id)) ? t("node", { id }) : String(id);
