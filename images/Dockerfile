# One image for each program: docker build --build-arg PROGRAM=storage -f images/Dockerfile -t borealis-storage .
# (PROGRAM: storage, writer, operator or chaos). images/build makes the same without a container engine.
FROM debian:12 AS build
COPY . /src
WORKDIR /src
RUN scripts/build --preset release programs
ARG PROGRAM
# The program, its dynamic linker and every shared library that it needs, and for the writer the time zones.
RUN mkdir -p /out/usr/bin && \
    cp build/release/bin/borealis-${PROGRAM} /out/usr/bin/ && \
    ln -s borealis-${PROGRAM} /out/usr/bin/borealis && \
    ldd build/release/bin/borealis-${PROGRAM} | grep -o '/[^ ]*' | sort -u | \
    while read -r library; do mkdir -p "/out$(dirname "$library")" && cp -L "$library" "/out$library"; done && \
    if [ "${PROGRAM}" = writer ]; then mkdir -p /out/usr/share && cp -a /usr/share/zoneinfo /out/usr/share/; fi

FROM scratch
COPY --from=build /out /
USER 65532:65532
ENTRYPOINT ["/usr/bin/borealis"]
