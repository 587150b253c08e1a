# The store as an image: one static binary, no shell, not root. Releases and make package use this definition, too.
FROM --platform=${BUILDPLATFORM:-linux} golang:1.27 AS build
# A release sets PREBUILT. Its context has a binary for each platform, such as linux/amd64/logstore, and no source.
ARG PREBUILT
WORKDIR /src
COPY go.mod go.sum ./
RUN [ -n "$PREBUILT" ] || go mod download
COPY . .
# The context has no history, so the times of the files give the version, unless this argument has the output of scripts/version.sh.
ARG VERSION
ARG TARGETPLATFORM
ARG TARGETARCH
RUN if [ -n "$PREBUILT" ]; then install -D "$TARGETPLATFORM/logstore" bin/logstore; \
    else GOARCH=$TARGETARCH make build VERSION=$VERSION; fi
# The time zones of the base image may be months old. A build that cannot reach Debian goes on with them.
RUN (apt-get update -qq && apt-get install -qq -y tzdata) || echo "cannot update the time zones" >&2
RUN bash scripts/image.sh files bin/logstore >/image.tar && mkdir /image && tar -C /image -xpf /image.tar

# scripts/image.sh has the files, and reads the settings below for make package.
FROM scratch
# COPY keeps modes and owners only below the directory that it copies, and /tmp must stay writable for all.
COPY --from=build /image/ /
ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin LOGSTORE_IMAGE=1
USER 10001:10001
WORKDIR /data
VOLUME /data
EXPOSE 3100 9095 7946
HEALTHCHECK --interval=5s --timeout=6s --start-period=60s --retries=6 CMD ["/usr/bin/logstore", "health"]
ENTRYPOINT ["/usr/bin/logstore"]
