import { lazy, Suspense, useState } from "react";
import { useQuery } from "@tanstack/react-query";

import type { ConfigKey } from "../api/keys";
import { environmentsQuery, useMay } from "../api/rights";

const Promote = lazy(() => import("./Promote"));

// Promotes one config. `targets`: where the user may; `next`: the first of them after the config's environment.
export function usePromote({ env, app, cluster, name }: ConfigKey) {
  const may = useMay();
  const [opened, setOpened] = useState<{ to: string | undefined }>();
  const environments = (useQuery(environmentsQuery).data ?? []).map((one) => one.name);
  const targets = environments.filter(
    (one) => one !== env && may("edit_draft", { environment: one, application: app, config: name }),
  );
  const next = targets.find((one) => environments.indexOf(one) > environments.indexOf(env));
  return {
    targets,
    next,
    open: (to = next) => setOpened({ to }),
    dialog: opened && (
      <Suspense fallback={null}>
        <Promote
          app={app}
          cluster={cluster}
          configs={[name]}
          from={env}
          to={opened.to}
          close={() => setOpened(undefined)}
        />
      </Suspense>
    ),
  };
}
