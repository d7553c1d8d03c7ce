import { useState } from "react";
import { Button, Group, Paper, Skeleton } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";

import { grayTextQuery, isRollout, type Gray } from "../../../api/gray";
import { parseKey } from "../../../api/keys";
import { Failure } from "../../../components/Failure";
import { Picture } from "../../../components/gray/Picture";
import { Difference } from "../../../editor/Difference";
import { useTexts } from "../../../i18n";
import { releaseQuery, type Release } from "../data";
import { GrayActions } from "./GrayActions";
import GrayForm from "./GrayForm";
import { GraySummary } from "./GraySummary";
import { texts } from "./texts";

// The published text and the gray one.
function Changed({ gray, newest }: { gray: Gray; newest: Release }) {
  const t = useTexts(texts);
  const text = useQuery(grayTextQuery(gray));
  const live = useQuery({ ...releaseQuery(parseKey(gray.address), newest.release), enabled: !newest.deleted });
  const failed = [text, live].find((query) => query.error);
  if (failed) return <Failure error={failed.error} retry={() => void failed.refetch()} />;
  if (text.data === undefined || (!newest.deleted && !live.data)) return <Skeleton h={80} />;
  return (
    <Difference
      before={live.data?.content ?? ""}
      after={text.data}
      format={gray.format}
      beforeLabel={{ name: newest.deleted ? t("nothing") : t("published_version", { version: newest.release }) }}
      afterLabel={{ name: gray.name }}
      height="24rem"
    />
  );
}

export function GrayCard({ gray, newest, mayChange }: { gray: Gray; newest: Release; mayChange: boolean }) {
  const t = useTexts(texts);
  const [open, setOpen] = useState<"difference" | "form">();
  const [edited, setEdited] = useState(gray); // as it was when the form was opened: a newer one replaces no input
  const key = parseKey(gray.address);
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
          {mayChange && (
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
      <Picture gray={gray} />
      {open === "difference" && (
        <div style={{ marginTop: 12 }}>
          <Changed gray={gray} newest={newest} />
        </div>
      )}
      {open === "form" && text.error && <Failure error={text.error} />}
      {open === "form" && text.data !== undefined && (
        <div style={{ marginTop: 12 }}>
          <GrayForm
            configKey={key}
            gray={edited}
            text={text.data}
            format={edited.format}
            close={() => setOpen(undefined)}
          />
        </div>
      )}
    </Paper>
  );
}
