<!-- SPDX-License-Identifier: Apache-2.0 -->
<!-- The domain by which a node tests libvirt and QEMU. It starts paused, so it needs nothing to boot. -->
<domain type='{{virt_type}}'>
  <name>{{name}}</name>
  <memory unit='MiB'>16</memory>
  <os>
    <type arch='{{kernel_architecture}}' machine='{{machine}}'>hvm</type>
  </os>
  {{#kvm}}
  <cpu mode='host-passthrough' check='none'/>
  {{/kvm}}
  <devices>
    <controller type='usb' model='none'/>
    <graphics type='vnc'>
      <listen type='none'/>
    </graphics>
    <video>
      <model type='{{video_model}}'/>
    </video>
    <memballoon model='none'/>
  </devices>
</domain>
