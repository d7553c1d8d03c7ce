# Publishes the packages, the images, the Helm chart and the client libraries of a tag: docs/developers/releasing.md.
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

  # The client libraries. The variable PUBLISH_LIBRARIES names those to publish, such as "cpp go python node".
  libraries:
    if: ${{ vars.PUBLISH_LIBRARIES }}
    needs: package
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false

      - name: Check the path of the Go module, which must lead to this repository
        if: contains(vars.PUBLISH_LIBRARIES, 'go')
        run: grep -x "module github.com/$GITHUB_REPOSITORY/clients/go" clients/go/go.mod

      - name: Build the packages
        run: |
          # npm accepts a trusted publisher only for a package that names its repository.
          (cd clients/node && npm pkg set repository.url="git+$GITHUB_SERVER_URL/$GITHUB_REPOSITORY.git" repository.directory=clients/node)
          script/package-libraries

      - uses: actions/upload-artifact@v5
        with:
          name: libraries
          path: build/libraries
          if-no-files-found: error

  publish-python:
    if: contains(vars.PUBLISH_LIBRARIES, 'python')
    needs: [libraries, publish]
    runs-on: ubuntu-24.04
    environment: pypi
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v6
        with:
          name: libraries

      - uses: pypa/gh-action-pypi-publish@release/v1
        with:
          packages-dir: python

  publish-node:
    if: contains(vars.PUBLISH_LIBRARIES, 'node')
    needs: [libraries, publish]
    runs-on: ubuntu-24.04
    environment: npm
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v6
        with:
          name: libraries

      - uses: actions/setup-node@v6
        with:
          node-version: 24 # trusted publishing needs npm 11.5.1

      - run: npm publish --access public ./node/*.tgz

  publish-cpp-and-go:
    if: contains(vars.PUBLISH_LIBRARIES, 'cpp') || contains(vars.PUBLISH_LIBRARIES, 'go')
    needs: [libraries, publish]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
    steps:
      - uses: actions/download-artifact@v6
        with:
          name: libraries

      - name: Add the source of the C++ library to the release
        if: contains(vars.PUBLISH_LIBRARIES, 'cpp')
        run: gh release upload --clobber "$GITHUB_REF_NAME" cpp/*

      - name: Tag the Go module
        if: contains(vars.PUBLISH_LIBRARIES, 'go')
        run: gh api "repos/$GH_REPO/git/refs" -f ref="refs/tags/clients/go/$GITHUB_REF_NAME" -f sha="$GITHUB_SHA"
