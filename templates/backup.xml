<!-- SPDX-License-Identifier: Apache-2.0 -->
<!--
  A copy of disks of a running virtual machine, as libvirt is asked for it
  (https://libvirt.org/formatbackup.html): as they are at one moment, each into a file of its own.
  The node adds the element "incremental" for a difference. To change the rest, put a copy of this
  file into the folder given as TEMPLATE_PATH.
-->
<domainbackup mode='push'>
  <disks>
    {{#disks}}
    <disk name='{{target}}' type='file'>
      <driver type='qcow2'/>
      <target file='{{path}}'/>
    </disk>
    {{/disks}}
  </disks>
</domainbackup>
