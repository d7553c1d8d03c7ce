import { lazy, Suspense, useState } from "react";
import { ActionIcon, Button, Menu } from "@mantine/core";
import {
  IconActivity,
  IconArrowsDiff,
  IconDots,
  IconDownload,
  IconArrowUpRight,
  IconHistory,
  IconLockOpen,
  IconPencil,
  IconPlus,
  IconTrash,
  IconUpload,
} from "@tabler/icons-react";
import { getRouteApi } from "@tanstack/react-router";

import { encodePath } from "../../../api/paths";
import { useCan } from "../../../api/authorization";
import { MenuLink } from "../../../components/links";
import { useMessages } from "../../../i18n";
import { messages } from "./messages";
import type { ConfigMatrix } from "./useConfigMatrix";
import { basePath } from "../../../api/basePath";

const route = getRouteApi("/apps/$app");

const PointInTimeRollbackDialog = lazy(() => import("../../../rollback/PointInTimeRollbackDialog"));
const DeleteApplicationDialog = lazy(() => import("./DeleteApplicationDialog"));
const ImportDialog = lazy(() => import("../../../import/ImportDialog"));
const NewConfigDialog = lazy(() => import("./NewConfigDialog"));
const PublishDraftsDialog = lazy(() => import("./PublishDraftsDialog"));
const PromoteDialog = lazy(() => import("../../../promote/PromoteDialog"));

// What can be done with the configs as a whole; beside the page's title.
export function ConfigActions({ app, matrix }: { app: string; matrix: ConfigMatrix }) {
  const t = useMessages(messages);
  const can = useCan();
  const { cluster = "default" } = route.useSearch();
  const { environments, rows, drafts } = matrix;
  const [dialog, setDialog] = useState<"new" | "import" | "drafts" | "back" | "promote" | "delete">();
  const close = () => setDialog(undefined);

  const filled = environments.filter((environment) => rows.some((row) => row.cells[environment]?.config));
  const revealable = filled.filter(
    (environment) =>
      can("reveal", { environment, application: app }) && rows.some((row) => row.cells[environment]?.config?.secret),
  );
  const exportPath = (environment: string) => `${basePath}/v1/export/${encodePath(environment)}/${encodePath(app)}`;
  const [from, to] = filled.slice(-2);
  const canDelete = can("manage_applications", { environment: "", application: app });

  return (
    <>
      {drafts.length > 0 && can("edit_draft", { application: app }) && (
        <Button
          variant="light"
          color="caution"
          leftSection={<IconPencil size={16} />}
          onClick={() => setDialog("drafts")}
        >
          {t("drafts", { count: drafts.length })}
        </Button>
      )}
      {(filled.length > 0 || canDelete) && (
        <Menu position="bottom-end">
          <Menu.Target>
            <ActionIcon variant="default" size="lg" aria-label={t("more")}>
              <IconDots size={18} />
            </ActionIcon>
          </Menu.Target>
          <Menu.Dropdown>
            {filled.length > 0 && environments.length > 1 && can("edit_draft", { application: app }) && (
              <Menu.Item leftSection={<IconArrowUpRight size={15} />} onClick={() => setDialog("promote")}>
                {t("promote")}
              </Menu.Item>
            )}
            {from && to && (
              <MenuLink
                to="/compare"
                search={{ from: `${from}/${app}/${cluster}`, to: `${to}/${app}/${cluster}` }}
                leftSection={<IconArrowsDiff size={15} />}
              >
                {t("compare")}
              </MenuLink>
            )}
            <MenuLink to="/" search={{ application: app }} leftSection={<IconActivity size={15} />}>
              {t("recent_changes")}
            </MenuLink>
            {can("edit_draft", { application: app }) && (
              <Menu.Item leftSection={<IconHistory size={15} />} onClick={() => setDialog("back")}>
                {t("back_to_time")}
              </Menu.Item>
            )}
            {filled.map((environment) => (
              <Menu.Item
                key={environment}
                component="a"
                href={exportPath(environment)}
                download
                leftSection={<IconDownload size={15} />}
              >
                {t("export", { environment })}
              </Menu.Item>
            ))}
            {revealable.map((environment) => (
              <Menu.Item
                key={environment}
                component="a"
                href={`${exportPath(environment)}?reveal=true`}
                download
                leftSection={<IconLockOpen size={15} />}
              >
                {t("export_with_secrets", { environment })}
              </Menu.Item>
            ))}
            {canDelete && (
              <>
                <Menu.Divider />
                <Menu.Item leftSection={<IconTrash size={15} />} onClick={() => setDialog("delete")}>
                  {t("delete_application")}
                </Menu.Item>
              </>
            )}
          </Menu.Dropdown>
        </Menu>
      )}
      {can("publish", { application: app }) && (
        <Button variant="default" leftSection={<IconUpload size={16} />} onClick={() => setDialog("import")}>
          {t("import")}
        </Button>
      )}
      {can("edit_draft", { application: app }) && (
        <Button leftSection={<IconPlus size={16} />} onClick={() => setDialog("new")}>
          {t("new")}
        </Button>
      )}
      <Suspense fallback={null}>
        {dialog === "new" && <NewConfigDialog app={app} matrix={matrix} cluster={cluster} onClose={close} />}
        {dialog === "back" && <PointInTimeRollbackDialog application={app} onClose={close} />}
        {dialog === "delete" && <DeleteApplicationDialog app={app} onClose={close} />}
        {dialog === "import" && <ImportDialog app={app} onClose={close} />}
        {dialog === "promote" && <PromoteDialog app={app} cluster={cluster} onClose={close} />}
        {dialog === "drafts" && <PublishDraftsDialog items={drafts} onClose={close} />}
      </Suspense>
    </>
  );
}
