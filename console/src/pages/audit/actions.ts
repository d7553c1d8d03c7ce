// Names for `action` and `outcome` of audit records.
import { defineMessages, type Translate } from "../../i18n";
import { currentAction, en, zh } from "./actionNames";

export const actionMessages = defineMessages("audit.actions", { en, zh });

export const actionName = (t: Translate<keyof typeof en>, action: string) =>
  currentAction(action) in en ? t(currentAction(action) as keyof typeof en) : action;

export const outcomes = [
  "done",
  "permission_denied",
  "unauthenticated",
  "conflict",
  "invalid_argument",
  "not_found",
  "already_exists",
  "exhausted",
  "unavailable",
  "timeout",
] as const;

export const outcomeMessages = defineMessages("audit.outcomes", {
  en: {
    done: "Done",
    permission_denied: "Permission denied",
    unauthenticated: "Login refused",
    conflict: "Conflict",
    invalid_argument: "Invalid",
    not_found: "Not found",
    already_exists: "Already exists",
    exhausted: "Too many requests",
    unavailable: "Unavailable",
    timeout: "Timed out",
  },
  zh: {
    done: "成功",
    permission_denied: "无权限",
    unauthenticated: "登录被拒",
    conflict: "冲突",
    invalid_argument: "参数无效",
    not_found: "不存在",
    already_exists: "已存在",
    exhausted: "请求过多",
    unavailable: "不可用",
    timeout: "超时",
  },
});

export const outcomeName = (t: Translate<(typeof outcomes)[number]>, outcome: string) => {
  const known = outcomes.find((candidate) => candidate === outcome);
  return known ? t(known) : outcome;
};
