import { useState } from "react";
import { Alert, Badge, Checkbox, Group, Paper, ScrollArea, Skeleton, Stack, Text, TextInput } from "@mantine/core";
import { useDebouncedValue } from "@mantine/hooks";
import { IconAlertTriangle } from "@tabler/icons-react";
import { keepPreviousData, useQuery } from "@tanstack/react-query";

import { api, unwrap } from "../../api/client";
import type { Change, Targeting } from "../../api/changes";
import { dependsOn } from "../../api/dependencies";
import { formatError } from "../../api/errors";
import { parseAddress } from "../../api/address";
import { useMessages } from "../../i18n";
import { InstanceName } from "../names";
import { toAudience, toSteps, type TargetingForm } from "./form";
import { messages } from "./messages";

export interface Subject {
  configs: string[];
  change?: Change | undefined; // absent: it is not opened yet
}

const maxRows = 100;
const collator = new Intl.Collator(undefined, { numeric: true });

function usePreview(body: { configs: string[]; change: number | undefined; targeting: Targeting }) {
  const [debounced] = useDebouncedValue(JSON.stringify(body), 250);
  return useQuery({
    queryKey: ["instances", "preview", debounced],
    queryFn: () => unwrap(api.POST("/v1/changes/audience", { body: JSON.parse(debounced) as typeof body })),
    placeholderData: keepPreviousData,
    refetchInterval: 5000 * body.configs.length,
    retry: false,
    meta: dependsOn(["config"], ...body.configs.map(parseAddress)),
  });
}

// The instances, and which of them the audience includes, as the node computes it. A tick makes one a member.
export function InstanceSelection({
  form,
  onChange,
  configs,
  change,
}: Subject & { form: TargetingForm; onChange: (form: TargetingForm) => void }) {
  const t = useMessages(messages);
  const [filter, setFilter] = useState("");
  const steps = toSteps(form);
  const autoSelectedCount = steps?.instances ?? 0;
  const { percent, ...audience } = toAudience(form);
  const first = autoSelectedCount > 0 || form.members.length > 0 ? undefined : (steps?.percents?.[0] ?? 100);
  const { data, error } = usePreview({
    configs,
    change: change?.number,
    targeting: { percent: percent ?? first, ...audience },
  });
  const warn = (text: string) => (
    <Alert color="yellow" py="xs" icon={<IconAlertTriangle />} role="status">
      {text}
    </Alert>
  );
  if (error) return warn(formatError(error));
  if (!data) return <Skeleton h={60} />;

  const { items, incomplete } = data;
  const reached =
    autoSelectedCount > 0
      ? Math.min(autoSelectedCount, items.filter(({ matches }) => matches).length)
      : items.filter(({ selected }) => selected).length;
  const numbers = { number: reached, count: items.length };
  const result = items
    .filter(({ name, ip: address, labels = "" }) =>
      `${name} ${address} ${labels}`.toLowerCase().includes(filter.trim().toLowerCase()),
    )
    // In a long list the selected ones would be out of sight.
    .sort((a, b) => (items.length > maxRows && +b.selected - +a.selected) || collator.compare(a.name, b.name));
  const toggle = (name: string) => {
    const others = form.members.filter((member) => member !== name);
    onChange({ ...form, members: form.members.includes(name) ? others : [...others, name] });
  };
  return (
    <Stack gap={6} role="group" aria-label={t("selection")}>
      {reached > 0 ? (
        <Text size="sm" role="status">
          {t(autoSelectedCount > 0 ? "node_chooses" : "selects", numbers)}
        </Text>
      ) : items.length > 0 ? (
        warn(t("selects_none", numbers))
      ) : (
        !incomplete && warn(t("no_instances"))
      )}
      {incomplete && warn(t("incomplete"))}
      {(items.length > 12 || filter) && (
        <TextInput
          size="xs"
          aria-label={t("find")}
          placeholder={t("find")}
          value={filter}
          onChange={(event) => setFilter(event.currentTarget.value)}
          onKeyDown={(event) => event.key === "Enter" && event.preventDefault()}
        />
      )}
      {result.length > 0 && (
        <Paper withBorder>
          <ScrollArea.Autosize mah={176} type="auto" scrollbars="y">
            {result.slice(0, maxRows).map(({ name, ip: address, labels, selected }) => (
              <Group key={`${name} ${address}`} gap="xs" px="xs" h={30} wrap="nowrap">
                <Checkbox
                  size="xs"
                  label={<InstanceName name={name} />}
                  checked={form.members.includes(name)}
                  onChange={() => toggle(name)}
                  classNames={{ label: "ellipsis" }}
                  styles={{ labelWrapper: { minWidth: 0 }, label: { fontSize: "var(--mantine-font-size-sm)" } }}
                  miw={0}
                />
                <Text size="xs" c="dimmed" className="mono" visibleFrom="xs">
                  {address !== name && address}
                </Text>
                {labels && (
                  <Text size="xs" c="dimmed" className="mono" truncate title={labels}>
                    <bdi>{labels}</bdi>
                  </Text>
                )}
                {/* The node chooses the instances of a first step only when it starts. */}
                {selected && autoSelectedCount === 0 && (
                  <Badge size="sm" color="violet" ml="auto" flex="none">
                    {t("gets_it")}
                  </Badge>
                )}
              </Group>
            ))}
            {result.length > maxRows && (
              <Text size="xs" c="dimmed" p="xs">
                {t("more_instances", { number: result.length - maxRows })}
              </Text>
            )}
          </ScrollArea.Autosize>
        </Paper>
      )}
    </Stack>
  );
}
