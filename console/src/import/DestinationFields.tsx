import { Select, SimpleGrid } from "@mantine/core";

import { useApplicationOption } from "../components/ApplicationName";
import { useMessages } from "../i18n";
import { messages } from "./messages";
import type { Choices, Destination } from "./useDestination";

interface Props {
  destination: Destination;
  onChange: (changed: Choices) => void;
}

// Offers only what there is to choose for these files.
export function DestinationFields({ destination, onChange }: Props) {
  const t = useMessages(messages);
  const applicationOption = useApplicationOption();
  const { env, application, cluster, layout, options } = destination;
  return (
    <SimpleGrid cols={{ base: 1, xs: 2 }} verticalSpacing="xs">
      <Select
        label={t("environment")}
        data={options.environments}
        value={env}
        onChange={(value) => onChange({ env: value ?? undefined })}
        allowDeselect={false}
      />
      {options.applications && (
        <Select
          label={t("application")}
          data={options.applications.map((name) => applicationOption(name))}
          value={application ?? null}
          onChange={(value) => onChange({ application: value ?? undefined })}
          allowDeselect={false}
          searchable
          placeholder={t("application_help")}
        />
      )}
      {options.layouts.length > 1 && (
        <Select
          label={t("layout")}
          data={options.layouts.map((value) => ({ value, label: t(`layout_${value}`) }))}
          value={layout}
          onChange={(value) => onChange({ layout: value ?? undefined })}
          allowDeselect={false}
        />
      )}
      {options.clusters.length > 1 && (
        <Select
          label={t("cluster")}
          data={options.clusters}
          value={cluster}
          onChange={(value) => onChange({ cluster: value ?? undefined })}
          allowDeselect={false}
        />
      )}
    </SimpleGrid>
  );
}
