import { useEffect, useEffectEvent, useRef, useState } from "react";
import { Alert, Button, EmptyState, Group, Loader, Text, TextInput } from "@mantine/core";
import { useDebouncedValue } from "@mantine/hooks";
import { keepPreviousData, useQuery } from "@tanstack/react-query";
import { IconClockExclamation, IconDownload, IconSearch, IconSearchOff } from "@tabler/icons-react";
import { getRouteApi } from "@tanstack/react-router";

import { ApiError } from "../../api/errors";
import { formatKey } from "../../api/keys";
import { longQuery } from "../../api/longQuery";
import { applicationsQuery, environmentsQuery } from "../../api/rights";
import { findHits, mostLines, understand, wordsOf, type Places, type SearchResult } from "../../api/search";
import { Failure } from "../../components/Failure";
import { AnchorLink } from "../../components/links";
import { Progress } from "../../components/More";
import { Page } from "../../components/Page";
import { PlaceFilter } from "../../components/PlaceFilter";
import { useTexts } from "../../i18n";
import { Results, saveHits } from "./Results";
import { texts } from "./texts";

const route = getRouteApi("/search");

const examples = ["server.port", "spring.datasource", "redis", "application.yaml"];

const mostConfigs = 5000;

// Words name an application or an environment as in the palette, unless one is selected. A single word is only a text.
function useFound(q: string | undefined, selected: Places) {
  const environments = useQuery(environmentsQuery).data;
  const applications = useQuery(applicationsQuery).data;
  const names = (chosen: string | undefined, places: { name: string }[] = []) =>
    chosen === undefined && wordsOf(q ?? "").length > 1 ? places.map(({ name }) => name) : [];
  const meant = understand(
    q ?? "",
    names(selected.environment, environments),
    names(selected.application, applications),
  );
  const wanted = {
    words: meant.words,
    environment: selected.environment ?? meant.environment,
    application: selected.application ?? meant.application,
  };
  const isAsked = q !== undefined || selected.application !== undefined;
  const found = useQuery({
    ...longQuery<SearchResult>(["search", wanted], (signal, show) => findHits(wanted, mostConfigs, signal, show)),
    enabled: isAsked && environments !== undefined && applications !== undefined,
    placeholderData: keepPreviousData,
  });
  return { found, isAsked, meant };
}

const tookTooLong = (error: unknown) => error instanceof ApiError && error.code === "timeout";

// The address follows what is typed, and the field follows the address when one goes back.
function useText(q: string, navigate: (q: string) => void) {
  const [text, setText] = useState(q);
  const [settled] = useDebouncedValue(text.trim(), 250);
  const told = useRef(q); // to the address: what is typed meanwhile stays
  useEffect(() => {
    if (told.current !== q) setText(q);
    told.current = q;
  }, [q]);
  const onSettled = useEffectEvent(navigate);
  useEffect(() => {
    if (settled === told.current) return;
    told.current = settled;
    onSettled(settled);
  }, [settled]);
  return [text, setText] as const;
}

function Start() {
  const t = useTexts(texts);
  return (
    <EmptyState mt="xl" icon={<IconSearch size={36} stroke={1.5} />} title={t("start")} description={t("start_advice")}>
      <Group gap="sm" mt="md" justify="center">
        <Text size="sm" c="dimmed">
          {t("examples")}
        </Text>
        {examples.map((q) => (
          <AnchorLink key={q} to="/search" search={{ q }} className="mono">
            {q}
          </AnchorLink>
        ))}
      </Group>
    </EmptyState>
  );
}

export default function SearchPage() {
  const t = useTexts(texts);
  const { q, environment, application } = route.useSearch();
  const navigate = route.useNavigate();
  const filter = (change: object) => void navigate({ search: (now) => ({ ...now, ...change }), replace: true });
  const [text, setText] = useText(q ?? "", (typed) => filter({ q: typed || undefined }));
  const { found, isAsked, meant } = useFound(q, { environment, application });
  const hits = isAsked ? (found.data?.hits ?? []) : [];
  const configs = new Set(hits.map(({ to }) => formatKey(to))).size;
  const place = [meant.application, meant.environment].filter(Boolean).join(", ");
  const isNarrowed = environment !== undefined || application !== undefined;

  return (
    <Page
      title={t("title")}
      name={q ? `${q} – ${t("title")}` : t("title")}
      actions={
        <AnchorLink to="/passwords" size="sm">
          {t("passwords")}
        </AnchorLink>
      }
    >
      <Group gap="sm" mb="md">
        <TextInput
          aria-label={t("search")}
          placeholder={t("placeholder")}
          value={text}
          onChange={(event) => setText(event.currentTarget.value)}
          leftSection={found.isFetching ? <Loader size={16} /> : <IconSearch size={16} />}
          autoFocus
          flex={1}
          miw={{ base: "100%", sm: 280 }}
        />
        <PlaceFilter environment={environment} application={application} onChange={filter} />
      </Group>
      {!isAsked && <Start />}
      {isAsked && found.data?.lacksSecrets && (
        <Text size="sm" c="dimmed" mb="xs">
          {t("no_secrets")}
        </Text>
      )}
      {found.isFetching && !found.isPlaceholderData && found.data && <Progress remaining={found.data.remaining} />}
      {found.error && !tookTooLong(found.error) && (
        <Failure error={found.error} retry={() => void found.refetch()} mb="md" />
      )}
      {tookTooLong(found.error) && (
        <Alert color="yellow" role="alert" icon={<IconClockExclamation />} title={t("slow")} mb="md">
          {t("slow_advice")}
        </Alert>
      )}
      {hits.length > 0 && (
        <>
          <Group justify="space-between" mb="xs" wrap="nowrap">
            <Text size="sm" c="dimmed" role="status">
              {[
                t("hits", { count: hits.length }),
                t("found", { count: configs }),
                place && t("only_in", { place }),
                found.data?.isCut && t("cut", { number: mostConfigs }),
                found.data?.lacksLines && t("lacks_lines", { number: mostLines }),
              ]
                .filter(Boolean)
                .join(" · ")}
            </Text>
            <Button
              variant="default"
              size="compact-sm"
              flex="none"
              leftSection={<IconDownload size={15} />}
              onClick={() => saveHits(hits)}
            >
              {t("export")}
            </Button>
          </Group>
          <Results hits={hits} words={meant.words} />
        </>
      )}
      {isAsked && found.isSuccess && !found.isFetching && !found.isPlaceholderData && hits.length === 0 && (
        <EmptyState
          mt="xl"
          icon={<IconSearchOff size={36} stroke={1.5} />}
          title={t("none", { text: q ?? application ?? "" })}
          description={found.data.isCut ? t("cut", { number: mostConfigs }) : t("none_advice")}
        >
          {isNarrowed && (
            <Button mt="md" variant="light" onClick={() => filter({ environment: undefined, application: undefined })}>
              {t("everywhere")}
            </Button>
          )}
        </EmptyState>
      )}
    </Page>
  );
}
