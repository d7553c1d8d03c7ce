// What the dialogs that publish say in an environment that requires steps: before, and afterwards.
import { Alert } from "@mantine/core";
import { IconStairsUp } from "@tabler/icons-react";
import { useNavigate } from "@tanstack/react-router";

import type { Schemas } from "../../api/client";
import { linkTo, parseKey } from "../../api/keys";
import { useRules } from "../../api/rules";
import { useTexts } from "../../i18n";
import { notifyDone } from "../notify";
import { texts } from "./texts";
import { useGrayWords } from "./words";

// Nothing where these applications are published at once.
export function StepsNotice({ environments, apps }: { environments: readonly string[]; apps: readonly string[] }) {
  const t = useTexts(texts);
  const { planOf } = useGrayWords();
  const rulesOf = useRules();
  return environments.map((env) => {
    const { steps } = rulesOf(env, ...apps);
    return (
      steps && (
        <Alert key={env} color="violet" py="xs" icon={<IconStairsUp />} role="note" flex="none">
          {t("goes_in_steps", { env, plan: planOf(steps) })}
        </Alert>
      )
    );
  });
}

type Published = Pick<Schemas["PublishResult"], "address" | "rollout_skipped">;

// Why configs were published at once, although steps are required; "" if there are none.
export function useAtOnce() {
  const t = useTexts(texts);
  return (published: readonly Published[]) =>
    (["new", "no_instances", "same_content"] as const)
      .flatMap((why) => {
        const names = published.filter(({ rollout_skipped }) => rollout_skipped === why).map(({ address }) => parseKey(address).name);
        const shown = names.length > 3 ? [...names.slice(0, 3), "…"] : names;
        return names.length > 0 ? [t(`at_once_${why}`, { names: shown.join(", ") })] : [];
      })
      .join(" ");
}

// Says what the rule has made of a change, and opens the picture of its rollout, if it has one.
export function useFollowRollout() {
  const t = useTexts(texts);
  const navigate = useNavigate();
  const atOnce = useAtOnce();
  return ({ rollout, published }: { rollout?: Schemas["RolloutStatus"] | undefined; published: Published[] }) => {
    const first = rollout?.configs[0];
    const message = [first && t("rolling_out", { count: rollout.configs.length }), atOnce(published)].filter(Boolean);
    if (message.length > 0) notifyDone(message.join(" "));
    if (!first) return;
    void navigate({ to: "/apps/$app/$env/$cluster/$", params: linkTo(parseKey(first.address)), search: { tab: "gray" } });
  };
}
