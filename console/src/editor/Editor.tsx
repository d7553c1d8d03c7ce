import { lazy, Suspense } from "react";
import { Skeleton } from "@mantine/core";

import type { EditorProps } from "./types";

const CodeEditor = lazy(() => import("./CodeEditor"));

// The text of a config, coloured by its format. CodeMirror is loaded when it is first needed.
export function Editor(props: EditorProps) {
  return (
    <Suspense fallback={<Skeleton height={props.height ?? 200} />}>
      <CodeEditor {...props} />
    </Suspense>
  );
}
