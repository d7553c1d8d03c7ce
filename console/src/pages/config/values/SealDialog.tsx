import { useState, type FormEvent } from "react";
import { Button, Group, Modal, Stack, Text, Textarea } from "@mantine/core";
import { useMutation } from "@tanstack/react-query";
import { IconEye } from "@tabler/icons-react";

import { placeOfConfig, type ConfigKey } from "../../../api/keys";
import { useMay } from "../../../api/rights";
import { isSealed, seal, unseal } from "../../../api/sealed";
import { Failure } from "../../../components/Failure";
import { notifyWarning } from "../../../components/notify";
import { useTexts } from "../../../i18n";
import { replaceValue } from "../table/entries";
import type { Sheet } from "../useSheet";
import type { Target } from "./target";
import { texts } from "./texts";

interface Props {
  configKey: ConfigKey;
  sheet: Sheet;
  target: Target;
  close: () => void;
}

// Encrypts a value, or reveals and replaces an encrypted one. The plain text stays in this dialog.
export default function SealDialog({ configKey, sheet, target: { text, entry }, close }: Props) {
  const t = useTexts(texts);
  const may = useMay();
  const place = placeOfConfig(configKey);
  const wasSealed = isSealed(entry.value);
  const mayEdit = may("edit_draft", place);
  const mayReveal = wasSealed && may("reveal", place);
  const [value, setValue] = useState(wasSealed ? "" : entry.value);
  const revealing = useMutation({ mutationFn: () => unseal(configKey, entry.value), onSuccess: setValue, gcTime: 0 });
  const sealing = useMutation({
    mutationFn: () => seal(configKey, value),
    onSuccess(sealed) {
      if (sheet.current() === text) sheet.replace(replaceValue(text, entry, sealed));
      else notifyWarning(t("text_changed"));
      close();
    },
  });
  const submit = (event: FormEvent) => {
    event.preventDefault();
    sealing.mutate();
  };
  const error = sealing.error ?? revealing.error;
  return (
    <Modal opened onClose={close} title={t(wasSealed ? "encrypted_title" : "encrypt_this")}>
      <form onSubmit={submit}>
        <Stack gap="sm">
          <Text size="sm">{t("about", { app: configKey.app, env: configKey.env })}</Text>
          {(mayEdit || revealing.isSuccess) && (
            <Textarea
              label={t(wasSealed && !revealing.isSuccess ? "new_value" : "value")}
              description={entry.key}
              value={value}
              onChange={(event) => setValue(event.currentTarget.value)}
              readOnly={!mayEdit}
              classNames={{ input: "mono" }}
              spellCheck={false}
              autoComplete="off"
              rows={2}
              data-autofocus
            />
          )}
          <Text size="sm" c="dimmed">
            {wasSealed ? mayReveal && t("reveal_audited") : t("history_keeps")}
          </Text>
          {error && <Failure error={error} />}
          <Group gap="xs" justify="flex-end">
            {mayReveal && !revealing.isSuccess && (
              <Button
                variant="light"
                mr="auto"
                leftSection={<IconEye size={16} />}
                loading={revealing.isPending}
                onClick={() => revealing.mutate()}
              >
                {t("reveal")}
              </Button>
            )}
            <Button variant="default" onClick={close}>
              {t("close")}
            </Button>
            {mayEdit && (
              <Button type="submit" disabled={value === "" || value === revealing.data} loading={sealing.isPending}>
                {t("encrypt")}
              </Button>
            )}
          </Group>
        </Stack>
      </form>
    </Modal>
  );
}
