name: build
on: [push, pull_request]
jobs:
  build:
    runs-on: ubuntu-latest
    container: debian:12
    steps:
      - uses: actions/checkout@v4
      # The packages grey-distributed and grey-distributed-dev are expected in the folder packages/.
      - run: apt-get update && apt-get install -y ./packages/*.deb cmake curl dpkg-dev g++ libsqlite3-dev make rpm
      - run: cmake -B build && cmake --build build
      - run: ctest --test-dir build --output-on-failure
      - run: cmake --build build --target package
      - uses: actions/upload-artifact@v4
        with:
          name: packages
          path: |
            build/*.deb
            build/*.rpm
