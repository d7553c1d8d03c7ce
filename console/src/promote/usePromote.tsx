import { lazy, Suspense, useState } from "react";
import { useQuery } from "@tanstack/react-query";

import type { ConfigAddress } from "../api/address";
import { environmentsQuery, useCan } from "../api/authorization";

const PromoteDialog = lazy(() => import("./PromoteDialog"));

// Promotes one config. `targets`: where the user may; `next`: the first of them after the config's environment.
export function usePromote({ env, app, cluster, name }: ConfigAddress) {
  const can = useCan();
  const [opened, setOpened] = useState<{ to: string | undefined }>();
  const environments = (useQuery(environmentsQuery).data ?? []).map((item) => item.name);
  const targets = environments.filter(
    (environment) => environment !== env && can("edit_draft", { environment, application: app, config: name }),
  );
  const next = targets.find((target) => environments.indexOf(target) > environments.indexOf(env));
  return {
    targets,
    next,
    open: (to = next) => setOpened({ to }),
    dialog: opened && (
      <Suspense fallback={null}>
        <PromoteDialog
          app={app}
          cluster={cluster}
          configs={[name]}
          from={env}
          to={opened.to}
          onClose={() => setOpened(undefined)}
        />
      </Suspense>
    ),
  };
}
