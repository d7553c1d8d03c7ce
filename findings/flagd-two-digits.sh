#!/usr/bin/env bash
# Several flags of OpenFeature's flagd take their share of users from one shared evaluator: {"$ref": "share"}.
# flagd's library rejects the whole document if the share is 10, and accepts 100 or 10.0. It takes each evaluator whose JSON has fewer
# than three characters for "{}". The libraries for Python and Node.js accept 10.
# For a configuration center: a change from 100 to 10 passes each review, and flagd then ignores the changes of all flags.
# Seen:
#   share 100: <nil>
#   share 10: transposing evaluators: evaluator object is empty
#   share 10.0: <nil>
set -euo pipefail
script=$(realpath "$0")
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"

cat > main.go <<'GO'
package main

import (
	"fmt"

	"github.com/open-feature/flagd/core/pkg/evaluator"
	"github.com/open-feature/flagd/core/pkg/logger"
	"github.com/open-feature/flagd/core/pkg/store"
	"github.com/open-feature/flagd/core/pkg/sync"
)

const document = `{
  "flags": {
    "page": {
      "state": "ENABLED", "variants": {"new": true, "old": false}, "defaultVariant": "old",
      "targeting": {"fractional": [["new", {"$ref": "share"}], ["old", 900]]}
    }
  },
  "$evaluators": {"share": %s}
}`

func main() {
	flags := evaluator.NewJSON(logger.NewLogger(nil, false), store.NewFlags())
	for _, share := range []string{"100", "10", "10.0"} {
		fmt.Printf("share %s: %v\n", share, flags.SetState(sync.DataSync{Source: "file", FlagData: fmt.Sprintf(document, share)}))
	}
}
GO
printf 'module surprise\n\ngo 1.26.0\n\nrequire github.com/open-feature/flagd/core v0.19.3\n' > go.mod
go mod tidy 2> /dev/null
go run . | tee seen
diff <(sed -n 's/^#   //p' "$script") seen
