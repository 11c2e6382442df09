<!-- SPDX-License-Identifier: Apache-2.0 -->
<!-- The domain by which a node tests libvirt and QEMU. It starts paused, so it needs nothing to boot.
     It has the devices of a default instance in domain.xml, because each may need a module or a firmware file. -->
<domain type='{{virt_type}}'>
  <name>{{name}}</name>
  <uuid>{{uuid}}</uuid>
  <memory unit='MiB'>16</memory>
  <os>
    <type arch='{{kernel_architecture}}' machine='{{machine}}'>hvm</type>
  </os>
  {{#kvm}}
  <cpu mode='host-passthrough' check='none'/>
  {{/kvm}}
  <devices>
    <controller type='usb' model='none'/>
    <controller type='virtio-serial'/>
    <!-- The card is that of an instance. QEMU's own network, which Debian builds in, needs no link on the host. -->
    <interface type='user'>
      <model type='virtio'/>
    </interface>
    <serial type='null'/>
    <graphics type='spice'>
      <listen type='none'/>
    </graphics>
    <video>
      <model type='{{video_model}}'/>
    </video>
    <rng model='virtio'>
      <backend model='random'>/dev/urandom</backend>
    </rng>
    <input type='tablet' bus='virtio'/>
    <memballoon model='virtio'/>
  </devices>
</domain>
