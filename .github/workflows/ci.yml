name: CI

on:
  push:
    branches: [main]
    tags: ["v*"]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    steps:
      - uses: actions/checkout@v4
        with:
          # scripts/lint compares with an earlier commit.
          fetch-depth: 0
          persist-credentials: false
      - run: docker build -t leibrix-build -f Dockerfile.build .
      # Some tests make namespaces and cgroups of their own.
      - run: docker run --rm --privileged -v "$PWD:/src" leibrix-build .ci/run

  package:
    if: github.ref_type == 'tag'
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: docker build -t leibrix-build -f Dockerfile.build .
      - run: docker run --rm -v "$PWD:/src" leibrix-build make package
      - name: Build the image, and check that it has the tag's version
        run: |
          version=${GITHUB_REF_NAME#v}
          docker build -t "leibrix:$version" .
          test "$(docker run --rm "leibrix:$version" version | cut -d' ' -f2)" = "$version"
          docker save "leibrix:$version" | gzip >"leibrix-$version-image.tar.gz"
      - uses: actions/upload-artifact@v4
        with:
          name: leibrix-${{ github.ref_name }}
          path: |
            dist/
            leibrix-*-image.tar.gz
          if-no-files-found: error
