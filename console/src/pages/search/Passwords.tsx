import { Group, Loader, Text } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";
import { getRouteApi } from "@tanstack/react-router";

import { findPasswords } from "../../api/search";
import { Failure } from "../../components/Failure";
import { Page } from "../../components/Page";
import { PlaceFilter } from "../../components/PlaceFilter";
import { useTexts } from "../../i18n";
import { Results } from "./Results";
import { texts } from "./texts";

const route = getRouteApi("/passwords");

const mostConfigs = 5000;

export default function PasswordsPage() {
  const t = useTexts(texts);
  const { environment, application } = route.useSearch();
  const navigate = route.useNavigate();
  const filter = (change: object) => void navigate({ search: (now) => ({ ...now, ...change }), replace: true });
  const { data, error, isPending, refetch } = useQuery({
    queryKey: ["passwords", environment, application],
    queryFn: ({ signal }) => findPasswords({ environment, application }, mostConfigs, signal),
    retry: false,
    gcTime: 0, // the user comes back after encrypting one
    meta: { live: false }, // it reads all contents
  });
  return (
    <Page title={t("passwords")} name={t("passwords")} note={t("passwords_advice")}>
      <Group gap="sm" mb="md">
        <PlaceFilter environment={environment} application={application} onChange={filter} />
      </Group>
      {isPending && <Loader size="sm" />}
      {error && <Failure error={error} retry={() => void refetch()} mb="md" />}
      {data && (
        <Text size="sm" c="dimmed" role="status" mb="xs">
          {data.hits.length > 0 ? t("hits", { count: data.hits.length }) : t("no_passwords")}
          {data.isCut && ` · ${t("passwords_cut", { number: mostConfigs })}`}
        </Text>
      )}
      {data && data.hits.length > 0 && <Results hits={data.hits} words={[]} noValues />}
    </Page>
  );
}
