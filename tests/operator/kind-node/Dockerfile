# A node image for kind, made without a registry. tests/lib/kind_node.py fills the build's context.
ARG BASE

FROM ${BASE} AS network
RUN apt-get update && apt-get install -y --no-install-recommends conntrack iproute2 iptables nftables

# The image of kube-proxy, CoreDNS, the volume provisioner and its helper.
FROM network AS tools
COPY tools/ /usr/local/bin/
COPY Corefile /Corefile
# The shell drops kubeadm's arguments, which name a configuration for a newer CoreDNS.
ENTRYPOINT ["sh", "-c", "exec coredns -conf /Corefile"]

FROM network AS node
RUN apt-get install -y --no-install-recommends \
      containerd containernetworking-plugins ethtool jq kmod procps runc systemd systemd-sysv
COPY node/ /
RUN rm /etc/systemd/system/*.wants/* /lib/systemd/system/multi-user.target.wants/* && \
    systemctl mask systemd-binfmt && \
    systemctl enable containerd kubelet undo-mount-hacks pod-network && \
    mkdir -p /etc/kubernetes/manifests /opt/cni && ln -s /usr/lib/cni /opt/cni/bin && \
    ln -s /usr/bin/containerd /usr/local/bin/
# Lowering a process's OOM score needs CAP_SYS_RESOURCE, which even root may lack.
RUN sed -i -e /base_runtime_spec/d -e '/restrict_oom_score_adj =/s/false/true/' /etc/containerd/config.toml
ENV container=docker
STOPSIGNAL SIGRTMIN+3
ENTRYPOINT ["/usr/local/bin/entrypoint", "/sbin/init"]
