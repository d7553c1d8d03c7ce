import { Button, EmptyState, Group } from "@mantine/core";
import { IconApps } from "@tabler/icons-react";

import { useMay } from "../../api/rights";
import { useTexts } from "../../i18n";
import { texts } from "./texts";

// The next step for a user who sees no application. The page shows the dialog: it stays when the first one exists.
export function FirstApplication({ open }: { open: (dialog: "new" | "import") => void }) {
  const t = useTexts(texts);
  const mayCreate = useMay()("manage_applications");
  return (
    <EmptyState
      mt="xl"
      icon={<IconApps size={40} />}
      title={t("empty")}
      description={t(mayCreate ? "empty_advice" : "empty_reader")}
    >
      {mayCreate && (
        <Group mt="md">
          <Button onClick={() => open("new")}>{t("new")}</Button>
          <Button variant="default" onClick={() => open("import")}>
            {t("import")}
          </Button>
        </Group>
      )}
    </EmptyState>
  );
}
