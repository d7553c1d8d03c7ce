import { ActionIcon, Button, Menu } from "@mantine/core";
import {
  IconArrowBackUp,
  IconArrowsDiff,
  IconArrowUpRight,
  IconDots,
  IconDownload,
  IconLink,
  IconLock,
  IconLockOpen,
  IconTrash,
} from "@tabler/icons-react";
import { useNavigate } from "@tanstack/react-router";

import { formatKey, inApplication, placeOfConfig, type ConfigKey } from "../../api/keys";
import { useMay } from "../../api/rights";
import { useRules } from "../../api/rules";
import { copyText } from "../../components/copy";
import { notifyDone, notifyFailed } from "../../components/notify";
import { useTexts } from "../../i18n";
import { usePromote } from "../../promote/usePromote";
import type { Release } from "./data";
import { download } from "./download";
import { texts } from "./texts";
import { useRollout } from "./useHiddenByGray";
import type { usePanel } from "./usePanel";
import type { Sheet } from "./useSheet";

interface Props {
  configKey: ConfigKey;
  newest: Release | null;
  sheet: Sheet;
  mayEdit: boolean;
  mayPublish: boolean;
  panels: ReturnType<typeof usePanel>;
  setSecret: (secret: boolean) => Promise<void>;
}

// In the order of Apollo's portal.
export function Actions({ configKey, newest, sheet, mayEdit, mayPublish, panels, setSecret }: Props) {
  const t = useTexts(texts);
  const rollout = useRollout(configKey);
  const may = useMay();
  const navigate = useNavigate();
  const { env, app, cluster, name } = configKey;
  const isLive = newest !== null && !newest.deleted;
  const { isBlocked } = useRules()(env, inApplication(configKey));
  const isSame = isLive ? !sheet.isUnsaved && !sheet.draft : sheet.text.trim() === "";
  const promote = usePromote(configKey);

  return (
    <>
      {(mayPublish || mayEdit) && (
        <Button
          onClick={panels.openPublish}
          variant={panels.panel ? "default" : "filled"}
          disabled={isSame}
          title="Ctrl-Enter"
        >
          {t(mayPublish && !isBlocked ? "publish" : "request")}
        </Button>
      )}
      {mayPublish && newest && (newest.release > 1 || newest.deleted || rollout) && (
        <Button
          variant="default"
          leftSection={<IconArrowBackUp size={16} />}
          onClick={() => panels.setPanel({ name: "roll-back" })}
        >
          {t("roll_back")}
        </Button>
      )}
      <Menu position="bottom-end" width={240}>
        <Menu.Target>
          <ActionIcon variant="default" size={36} aria-label={t("more")}>
            <IconDots size={18} />
          </ActionIcon>
        </Menu.Target>
        <Menu.Dropdown>
          <Menu.Item
            leftSection={<IconLink size={15} />}
            onClick={() => void copyText(window.location.href).then(() => notifyDone(t("link_copied")))}
          >
            {t("copy_link")}
          </Menu.Item>
          <Menu.Item leftSection={<IconDownload size={15} />} onClick={() => download(name, sheet.current())}>
            {t("download")}
          </Menu.Item>
          {isLive && (
            <Menu.Item
              leftSection={<IconArrowsDiff size={15} />}
              onClick={() => void navigate({ to: "/compare", search: { from: `${env}/${app}/${cluster}` } })}
            >
              {t("compare_environments")}
            </Menu.Item>
          )}
          {isLive && promote.targets.length > 0 && (
            <Menu.Item leftSection={<IconArrowUpRight size={15} />} onClick={() => promote.open()}>
              {t("promote")}
            </Menu.Item>
          )}
          {isLive && mayPublish && (!newest.secret || may("reveal", { environment: env, application: app })) && (
            <Menu.Item
              leftSection={newest.secret ? <IconLockOpen size={15} /> : <IconLock size={15} />}
              onClick={() => void setSecret(!newest.secret).catch(notifyFailed)}
            >
              {newest.secret ? t("make_plain") : t("make_secret")}
            </Menu.Item>
          )}
          {isLive && may("remove", placeOfConfig(configKey)) && (
            <>
              <Menu.Divider />
              <Menu.Item
                leftSection={<IconTrash size={15} />}
                onClick={() => panels.setPanel({ name: "delete" })}
                aria-label={`${t("delete")}: ${formatKey(configKey)}`}
              >
                {t("delete")}
              </Menu.Item>
            </>
          )}
        </Menu.Dropdown>
      </Menu>
      {promote.dialog}
    </>
  );
}
