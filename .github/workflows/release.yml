# Publishes and signs the packages, the images, the Helm chart and the client libraries of a tag: docs/developers/releasing.md.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  # Each architecture is built and tested on a machine of its own kind. qemu does not show Arm's memory order.
  package:
    strategy:
      matrix:
        architecture: [amd64, arm64]
    uses: ./.github/workflows/container.yml
    with:
      image: debian:12 # its .deb also runs on 13
      architecture: ${{ matrix.architecture }}
      command: >-
        [[ "$GITHUB_REF_NAME" == "v$(cat VERSION)" ]] || { echo "the tag is not v$(cat VERSION)"; exit 1; };
        script/package
      keep: build/packages

  images:
    needs: package
    strategy:
      matrix:
        architecture: [amd64, arm64]
    runs-on: ${{ matrix.architecture == 'arm64' && 'ubuntu-24.04-arm' || 'ubuntu-24.04' }}
    env:
      ARCHITECTURE: ${{ matrix.architecture }}
    steps:
      - uses: actions/download-artifact@v6
        with:
          name: kept-${{ matrix.architecture }}

      - name: Build and start the images
        run: |
          for target in server agent; do
            docker build --provenance=false --target $target --tag "$target:$ARCHITECTURE" - <"config-center-images-${GITHUB_REF_NAME#v}-$ARCHITECTURE.tgz"
            docker run --rm "$target:$ARCHITECTURE" --version
            docker save --output $target.tar "$target:$ARCHITECTURE"
          done

      - uses: actions/upload-artifact@v5
        with:
          name: images-${{ matrix.architecture }}
          path: "*.tar"
          if-no-files-found: error

  publish:
    needs: images
    runs-on: ubuntu-24.04
    permissions:
      contents: write
      packages: write
      id-token: write # Sigstore issues a certificate for this workflow
      attestations: write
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
          pattern: "{kept,images}-*"
          path: artifacts

      - name: Log in to the registry
        env:
          USERNAME: ${{ vars.REGISTRY_USERNAME || github.actor }}
          PASSWORD: ${{ secrets.REGISTRY_PASSWORD || github.token }}
        run: |
          : "${REGISTRY:?set this variable of the repository: docs/developers/releasing.md}"
          docker login "${REGISTRY%%/*}" --username "$USERNAME" --password-stdin <<<"$PASSWORD"
          helm registry login "${REGISTRY%%/*}" --username "$USERNAME" --password-stdin <<<"$PASSWORD"

      - name: Collect the packages
        run: |
          mkdir packages
          for directory in artifacts/kept-*; do
            (cd "$directory" && sha256sum --check --strict SHA256SUMS)
            cp "$directory"/config-center* packages
            cat "$directory/SHA256SUMS" >>packages/SHA256SUMS
          done
          (cd packages && sha256sum -- *) >signed.txt

      - name: Publish the images
        run: |
          version="$(cat VERSION)"
          for target in server agent; do
            image="$REGISTRY/config-center"
            [[ $target == server ]] || image+="-$target"
            for architecture in amd64 arm64; do
              docker load --input "artifacts/images-$architecture/$target.tar"
              docker tag "$target:$architecture" "$image:$version-$architecture"
              docker push "$image:$version-$architecture"
            done
            docker buildx imagetools create --tag "$image:$version" "$image:$version"-{amd64,arm64}
            for tag in "$version"{,-amd64,-arm64}; do
              digest="$(docker buildx imagetools inspect --raw "$image:$tag" | sha256sum)"
              echo "${digest%% *}  $image:$tag" >>signed.txt
            done
          done

      - name: Publish the chart
        run: |
          version="$(cat VERSION)"
          yq --inplace '.image.registry = strenv(REGISTRY)' packaging/helm/config-center/values.yaml
          helm package packaging/helm/config-center --version "$version" --app-version "$version"
          helm push "config-center-$version.tgz" "oci://$REGISTRY/charts" 2>&1 | tee pushed.txt
          digest="$(grep -oP '^Digest: sha256:\K[0-9a-f]{64}' pushed.txt)"
          echo "$digest  $REGISTRY/charts/config-center:$version" >>signed.txt
          sha256sum "config-center-$version.tgz" >>signed.txt # as `helm pull` saves it

      - name: Sign the provenance of the packages, the images and the chart
        id: provenance
        uses: actions/attest-build-provenance@v3
        with:
          subject-checksums: signed.txt

      - name: Publish the packages, with the newest section of the changelog
        env:
          GH_TOKEN: ${{ github.token }}
          BUNDLE: ${{ steps.provenance.outputs.bundle-path }}
        run: |
          cp "$BUNDLE" packages/provenance.sigstore.json
          awk '/^## / { if (++sections > 1) exit; next } sections' CHANGELOG.md >notes.md
          gh release create "$GITHUB_REF_NAME" --verify-tag --title "$(cat VERSION)" --notes-file notes.md packages/*

  # The client libraries. The variable PUBLISH_LIBRARIES names those to publish, such as "cpp go java python node".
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
        run: grep -x "module github.com/$GITHUB_REPOSITORY/clients/go/v$(cut -d . -f 1 VERSION)" clients/go/go.mod

      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25

      - name: Build the packages
        run: |
          # npm accepts a trusted publisher only for a package that names its repository.
          (cd clients/node && npm pkg set repository.url="git+$GITHUB_SERVER_URL/$GITHUB_REPOSITORY.git" repository.directory=clients/node)
          # Maven Central requires the URL of the repository in the poms.
          sed -i "s|https://config-center.example|$GITHUB_SERVER_URL/$GITHUB_REPOSITORY|" clients/java/pom.xml
          script/package-libraries

      - uses: actions/upload-artifact@v5
        with:
          name: libraries
          path: build/libraries
          if-no-files-found: error

  publish-provenance-of-libraries:
    needs: [libraries, publish]
    runs-on: ubuntu-24.04
    permissions:
      id-token: write
      attestations: write
    steps:
      - uses: actions/download-artifact@v6
        with:
          name: libraries
          path: libraries

      - uses: actions/attest-build-provenance@v3
        with:
          subject-path: libraries/*/*

  publish-python:
    if: contains(vars.PUBLISH_LIBRARIES, 'python')
    needs: publish-provenance-of-libraries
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
    needs: publish-provenance-of-libraries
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
          node-version: 26

      - run: npm publish --provenance --access public ./node/*.tgz

  publish-java:
    if: contains(vars.PUBLISH_LIBRARIES, 'java')
    needs: publish-provenance-of-libraries
    runs-on: ubuntu-24.04
    environment: maven-central
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false

      - uses: actions/download-artifact@v6
        with:
          name: libraries
          path: libraries

      - name: Add the jars and poms to the release
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh release upload --clobber "$GITHUB_REF_NAME" libraries/java/*

      - name: Sign them, and publish them at Maven Central
        env:
          MAVEN_CENTRAL_URL: ${{ vars.MAVEN_CENTRAL_URL }}
          MAVEN_CENTRAL_USERNAME: ${{ secrets.MAVEN_CENTRAL_USERNAME }}
          MAVEN_CENTRAL_PASSWORD: ${{ secrets.MAVEN_CENTRAL_PASSWORD }}
          MAVEN_SIGNING_KEY: ${{ secrets.MAVEN_SIGNING_KEY }}
          MAVEN_SIGNING_PASSPHRASE: ${{ secrets.MAVEN_SIGNING_PASSPHRASE }}
        run: script/publish-java libraries/java

  publish-cpp-and-go:
    if: contains(vars.PUBLISH_LIBRARIES, 'cpp') || contains(vars.PUBLISH_LIBRARIES, 'go')
    needs: publish-provenance-of-libraries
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
