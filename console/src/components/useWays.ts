// The ways to change what is published: directly, by a change request, or in an emergency.
import { useState } from "react";

import { inApplication, type ConfigKey } from "../api/keys";
import { useMay } from "../api/rights";
import { useRules } from "../api/rules";
import { defineTexts, useTexts } from "../i18n";
import { exactTime } from "./Time";

const texts = defineTexts("ways", {
  en: {
    needs_approvals_one: "Changes in {{env}} need {{count}} approval.",
    needs_approvals_other: "Changes in {{env}} need {{count}} approvals.",
    frozen: "{{env}} is frozen until {{time}}. {{reason}}",
    no_publishing: "You do not have permission to publish in {{env}}. Other users can review and publish your change.",
    emergency_advice:
      "This bypasses approvals and freeze times. Your reason is recorded in the history and the audit log.",
    open_request: "Open a change request",
    review_first: "Request a review first",
    publish_directly: "Publish without a review",
    emergency: "Emergency publish",
  },
  zh: {
    needs_approvals_other: "{{env}} 环境的变更需要其他 {{count}} 人批准后才能发布。",
    frozen: "{{env}} 环境处于封网时间，{{time}} 之前不接受变更。{{reason}}",
    no_publishing: "您没有 {{env}} 环境的发布权限，可以请其他人评审并发布您的修改。",
    emergency_advice: "紧急发布会跳过审批和封网时间，原因会显示在发布历史和审计日志中。",
    open_request: "提交变更申请",
    review_first: "先请他人评审",
    publish_directly: "不经评审直接发布",
    emergency: "紧急发布",
  },
});

export type Way = "publish" | "request" | "emergency";

// What the environments of `places` ask for decides which way is offered first; the others are one click away.
export function useWays(places: readonly ConfigKey[], mayPublish: boolean, mayEdit: boolean) {
  const t = useTexts(texts);
  const may = useMay();
  const rulesOf = useRules();
  const appsIn = (env: string) => places.filter((place) => place.env === env).map(inApplication);
  const rules = [...new Set(places.map(({ env }) => env))].map((env) => ({ env, ...rulesOf(env, ...appsIn(env)) }));
  const isBlocked = rules.some((one) => one.isBlocked);
  const mayEmergency =
    mayPublish &&
    places.every(
      (one) =>
        !rulesOf(one.env, inApplication(one)).isBlocked ||
        may("emergency", { environment: one.env, application: one.app }),
    );
  const [chosen, choose] = useState<Way>();
  const first: Way = mayPublish && !isBlocked ? "publish" : "request";
  const way = chosen ?? first;
  const notes = [
    !mayPublish && t("no_publishing", { env: rules.map(({ env }) => env).join(", ") }),
    ...rules.flatMap(({ env, approvals, frozenUntil, reason }) => [
      approvals > 0 && t("needs_approvals", { env, count: approvals }),
      frozenUntil && t("frozen", { env, time: exactTime(new Date(frozenUntil)), reason }),
    ]),
    way === "emergency" && t("emergency_advice"),
  ].filter(Boolean);
  const others = (
    [
      { way: "request", label: t(first === "publish" ? "review_first" : "open_request"), isOffered: mayEdit },
      { way: "publish", label: t("publish_directly"), isOffered: mayPublish && !isBlocked },
      { way: "emergency", label: t("emergency"), isOffered: mayEmergency && isBlocked },
    ] as const
  ).filter((one) => one.isOffered && one.way !== way);
  return { way, choose, notes, others };
}
