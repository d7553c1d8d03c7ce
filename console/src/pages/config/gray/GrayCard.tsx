import { useState } from "react";
import { Button, Group, Paper, Skeleton } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";

import { grayTextQuery, isRollout, type GrayRelease } from "../../../api/gray";
import { parseAddress } from "../../../api/address";
import { ErrorAlert } from "../../../components/ErrorAlert";
import { GrayProgress } from "../../../components/gray/GrayProgress";
import { Diff } from "../../../editor/Diff";
import { useMessages } from "../../../i18n";
import { releaseQuery, type Release } from "../queries";
import { GrayActions } from "./GrayActions";
import GrayForm from "./GrayForm";
import { GraySummary } from "./GraySummary";
import { messages } from "./messages";

// The published text and the gray one.
function GrayDiff({ gray, latest }: { gray: GrayRelease; latest: Release }) {
  const t = useMessages(messages);
  const text = useQuery(grayTextQuery(gray));
  const live = useQuery({ ...releaseQuery(parseAddress(gray.address), latest.release), enabled: !latest.deleted });
  const failed = [text, live].find((query) => query.error);
  if (failed) return <ErrorAlert error={failed.error} onRetry={() => void failed.refetch()} />;
  if (text.data === undefined || (!latest.deleted && !live.data)) return <Skeleton h={80} />;
  return (
    <Diff
      before={live.data?.content ?? ""}
      after={text.data}
      format={gray.format}
      beforeLabel={{ name: latest.deleted ? t("nothing") : t("published_release", { version: latest.release }) }}
      afterLabel={{ name: gray.name }}
      height="24rem"
    />
  );
}

export function GrayCard({ gray, latest, canChange }: { gray: GrayRelease; latest: Release; canChange: boolean }) {
  const t = useMessages(messages);
  const [open, setOpen] = useState<"difference" | "form">();
  const [edited, setEdited] = useState(gray); // as it was when the form was opened: a newer one replaces no input
  const address = parseAddress(gray.address);
  const text = useQuery({ ...grayTextQuery(edited), enabled: open === "form" });

  return (
    <Paper withBorder p="md" component="section" aria-label={gray.name}>
      <Group justify="space-between" align="start">
        <GraySummary gray={gray} />
        <Group gap="xs">
          <Button
            size="xs"
            variant="subtle"
            onClick={() => setOpen(open === "difference" ? undefined : "difference")}
            aria-expanded={open === "difference"}
          >
            {t(open === "difference" ? "hide" : "differences")}
          </Button>
          {canChange && (
            <>
              {!isRollout(gray) && (
                <Button
                  size="xs"
                  variant="default"
                  onClick={() => {
                    setEdited(gray);
                    setOpen(open === "form" ? undefined : "form");
                  }}
                >
                  {t("change")}
                </Button>
              )}
              <GrayActions gray={gray} />
            </>
          )}
        </Group>
      </Group>
      <GrayProgress gray={gray} />
      {open === "difference" && (
        <div style={{ marginTop: 12 }}>
          <GrayDiff gray={gray} latest={latest} />
        </div>
      )}
      {open === "form" && text.error && <ErrorAlert error={text.error} />}
      {open === "form" && text.data !== undefined && (
        <div style={{ marginTop: 12 }}>
          <GrayForm
            address={address}
            gray={edited}
            text={text.data}
            format={edited.format}
            onClose={() => setOpen(undefined)}
          />
        </div>
      )}
    </Paper>
  );
}
