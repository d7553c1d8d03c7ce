# Publishes the packages, the images and the Helm chart of a tag: docs/developers/releasing.md.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  package:
    uses: ./.github/workflows/debian.yml
    with:
      release: 12 # its .deb also runs on 13
      command: >-
        [[ "$GITHUB_REF_NAME" == "v$(cat VERSION)" ]] || { echo "the tag is not v$(cat VERSION)"; exit 1; };
        script/package
      keep: build/packages

  publish:
    needs: package
    runs-on: ubuntu-24.04
    permissions:
      contents: write
      packages: write
    env:
      REGISTRY: ${{ vars.REGISTRY }} # HOST/OWNER
    defaults:
      run:
        shell: bash # with pipefail
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false

      - uses: actions/download-artifact@v6
        with:
          name: kept
          path: packages

      - name: Log in to the registry
        env:
          USERNAME: ${{ vars.REGISTRY_USERNAME || github.actor }}
          PASSWORD: ${{ secrets.REGISTRY_PASSWORD || github.token }}
        run: |
          : "${REGISTRY:?set this variable of the repository: docs/developers/releasing.md}"
          docker login "${REGISTRY%%/*}" --username "$USERNAME" --password-stdin <<<"$PASSWORD"
          helm registry login "${REGISTRY%%/*}" --username "$USERNAME" --password-stdin <<<"$PASSWORD"

      - name: Build the images and the chart
        run: |
          version="$(cat VERSION)"
          (cd packages && sha256sum --check --strict SHA256SUMS)
          docker build --target server --tag "$REGISTRY/config-center:$version" - <packages/config-center-images-"$version"-amd64.tgz
          docker build --target agent --tag "$REGISTRY/config-center-agent:$version" - <packages/config-center-images-"$version"-amd64.tgz
          docker run --rm "$REGISTRY/config-center:$version" --version
          docker run --rm "$REGISTRY/config-center-agent:$version" --version
          yq --inplace '.image.registry = strenv(REGISTRY)' packaging/helm/config-center/values.yaml
          helm package packaging/helm/config-center --version "$version" --app-version "$version" --destination chart

      - name: Publish the images and the chart
        run: |
          version="$(cat VERSION)"
          docker push "$REGISTRY/config-center:$version"
          docker push "$REGISTRY/config-center-agent:$version"
          helm push "chart/config-center-$version.tgz" "oci://$REGISTRY/charts"

      - name: Publish the packages, with the newest section of the changelog
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          awk '/^## / { if (++sections > 1) exit; next } sections' CHANGELOG.md >notes.md
          gh release create "$GITHUB_REF_NAME" --verify-tag --title "$(cat VERSION)" --notes-file notes.md packages/*
