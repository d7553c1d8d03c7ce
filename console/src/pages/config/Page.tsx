import { useEffect, useMemo } from "react";
import { getRouteApi } from "@tanstack/react-router";

import { formatAddress, type ConfigAddress } from "../../api/address";
import { recordVisit } from "../../api/recentConfigs";
import { ConfigLoader } from "./ConfigLoader";

const route = getRouteApi("/apps/$app/$env/$cluster/$");

export default function Page() {
  const { app, env, cluster, _splat: name = "" } = route.useParams();
  const address = useMemo((): ConfigAddress => ({ env, app, cluster, name }), [env, app, cluster, name]);
  useEffect(() => recordVisit(address), [address]);
  return <ConfigLoader key={formatAddress(address)} address={address} />;
}
