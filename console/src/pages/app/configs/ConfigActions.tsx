import { lazy, Suspense, useState } from "react";
import { ActionIcon, Button, Menu } from "@mantine/core";
import {
  IconActivity,
  IconArrowsDiff,
  IconDots,
  IconDownload,
  IconArrowUpRight,
  IconHistory,
  IconPencil,
  IconPlus,
  IconTrash,
  IconUpload,
} from "@tabler/icons-react";
import { getRouteApi } from "@tanstack/react-router";

import { encodePath } from "../../../api/client";
import { useMay } from "../../../api/rights";
import { MenuLink } from "../../../components/links";
import { useTexts } from "../../../i18n";
import { texts } from "./texts";
import type { Matrix } from "./useMatrix";
import { root } from "../../../api/root";

const route = getRouteApi("/apps/$app");

const BackToTime = lazy(() => import("../../../rollback/BackToTime"));
const DeleteApplication = lazy(() => import("./DeleteApplication"));
const Import = lazy(() => import("../../../import/Import"));
const NewConfig = lazy(() => import("./NewConfig"));
const PublishDrafts = lazy(() => import("./PublishDrafts"));
const Promote = lazy(() => import("../../../promote/Promote"));

// What can be done with the configs as a whole; beside the page's title.
export function ConfigActions({ app, matrix }: { app: string; matrix: Matrix }) {
  const t = useTexts(texts);
  const may = useMay();
  const { cluster = "default" } = route.useSearch();
  const { environments, rows, drafts } = matrix;
  const [dialog, setDialog] = useState<"new" | "import" | "drafts" | "back" | "promote" | "delete">();
  const close = () => setDialog(undefined);

  const filled = environments.filter((environment) => rows.some((row) => row.cells[environment]?.config));
  const [from, to] = filled.slice(-2);
  const mayDelete = may("manage_applications", { environment: "", application: app });

  return (
    <>
      {drafts.length > 0 && may("edit_draft", { application: app }) && (
        <Button
          variant="light"
          color="caution"
          leftSection={<IconPencil size={16} />}
          onClick={() => setDialog("drafts")}
        >
          {t("drafts", { count: drafts.length })}
        </Button>
      )}
      {(filled.length > 0 || mayDelete) && (
        <Menu position="bottom-end">
          <Menu.Target>
            <ActionIcon variant="default" size="lg" aria-label={t("more")}>
              <IconDots size={18} />
            </ActionIcon>
          </Menu.Target>
          <Menu.Dropdown>
            {filled.length > 0 && environments.length > 1 && may("edit_draft", { application: app }) && (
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
            {may("edit_draft", { application: app }) && (
              <Menu.Item leftSection={<IconHistory size={15} />} onClick={() => setDialog("back")}>
                {t("back_to_time")}
              </Menu.Item>
            )}
            {filled.map((environment) => (
              <Menu.Item
                key={environment}
                component="a"
                href={`${root}/v1/export/${encodePath(environment)}/${encodePath(app)}`}
                download
                leftSection={<IconDownload size={15} />}
              >
                {t("export", { environment })}
              </Menu.Item>
            ))}
            {mayDelete && (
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
      {may("publish", { application: app }) && (
        <Button variant="default" leftSection={<IconUpload size={16} />} onClick={() => setDialog("import")}>
          {t("import")}
        </Button>
      )}
      {may("edit_draft", { application: app }) && (
        <Button leftSection={<IconPlus size={16} />} onClick={() => setDialog("new")}>
          {t("new")}
        </Button>
      )}
      <Suspense fallback={null}>
        {dialog === "new" && <NewConfig app={app} matrix={matrix} cluster={cluster} close={close} />}
        {dialog === "back" && <BackToTime application={app} close={close} />}
        {dialog === "delete" && <DeleteApplication app={app} close={close} />}
        {dialog === "import" && <Import app={app} close={close} />}
        {dialog === "promote" && <Promote app={app} cluster={cluster} close={close} />}
        {dialog === "drafts" && <PublishDrafts items={drafts} close={close} />}
      </Suspense>
    </>
  );
}
