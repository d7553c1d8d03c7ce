// What the dialogs that publish say in an environment that requires steps: before, and afterwards.
import { Alert } from "@mantine/core";
import { IconStairsUp } from "@tabler/icons-react";
import { useNavigate } from "@tanstack/react-router";

import type { Schemas } from "../../api/client";
import { configRouteParams, parseAddress } from "../../api/address";
import { usePublishRules } from "../../api/publishRules";
import { useMessages } from "../../i18n";
import { notifySuccess } from "../notify";
import { messages } from "./messages";
import { useGrayFormatters } from "./formatters";

// Announces that the change will roll out in steps. Renders nothing for environments that do not require steps.
export function StepsNotice({ environments, apps }: { environments: readonly string[]; apps: readonly string[] }) {
  const t = useMessages(messages);
  const { formatPlan } = useGrayFormatters();
  const getRules = usePublishRules();
  return environments.map((env) => {
    const { steps } = getRules(env, ...apps);
    return (
      steps && (
        <Alert key={env} color="violet" py="xs" icon={<IconStairsUp />} role="note" flex="none">
          {t("rolls_out_in_steps", { env, plan: formatPlan(steps) })}
        </Alert>
      )
    );
  });
}

type PublishResult = Pick<Schemas["PublishResult"], "address" | "rollout_skipped">;

// Why configs were published at once, although steps are required; "" if there are none.
export function useFormatSkippedRollouts() {
  const t = useMessages(messages);
  return (published: readonly PublishResult[]) =>
    (["new", "no_instances", "same_content"] as const)
      .flatMap((reason) => {
        const names = published
          .filter(({ rollout_skipped }) => rollout_skipped === reason)
          .map(({ address }) => parseAddress(address).name);
        const visible = names.length > 3 ? [...names.slice(0, 3), "…"] : names;
        return names.length > 0 ? [t(`rollout_skipped_${reason}`, { names: visible.join(", ") })] : [];
      })
      .join(" ");
}

// Returns a function that reports whether a publish started a rollout, and if so navigates to its progress.
export function useAnnounceRollout() {
  const t = useMessages(messages);
  const navigate = useNavigate();
  const formatSkipped = useFormatSkippedRollouts();
  return ({ rollout, published }: { rollout?: Schemas["RolloutStatus"] | undefined; published: PublishResult[] }) => {
    const first = rollout?.configs[0];
    const message = [first && t("rolling_out", { count: rollout.configs.length }), formatSkipped(published)].filter(
      Boolean,
    );
    if (message.length > 0) notifySuccess(message.join(" "));
    if (!first) return;
    void navigate({
      to: "/apps/$app/$env/$cluster/$",
      params: configRouteParams(parseAddress(first.address)),
      search: { tab: "gray" },
    });
  };
}
