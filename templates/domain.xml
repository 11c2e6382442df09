<!-- SPDX-License-Identifier: Apache-2.0 -->
<!--
  A virtual machine, as it is described to libvirt (https://libvirt.org/formatdomain.html).

  This is a Mustache template: a name in double braces is replaced by its value, always escaped, and
  a name without a value is an error. To change it, put a copy of this file into the folder given as
  TEMPLATE_PATH, run "sf-node check" and restart the node. Instances get it at their next start.
  Keep name, uuid and metadata as they are: by the name a node knows its own domains.
-->
<domain type='{{virt_type}}'>
  <name>{{name}}</name>
  <uuid>{{uuid}}</uuid>
  <title>{{title}}</title>
  <metadata>
    <sf:instance xmlns:sf='https://shakenfist.com/xmlns/instance/1'>
      <sf:cluster>{{cluster}}</sf:cluster>
    </sf:instance>
  </metadata>

  <memory unit='MiB'>{{memory_mib}}</memory>
  <!-- With KSM, one tenant could find out by timing which pages another one has. -->
  <memoryBacking>
    <nosharepages/>
  </memoryBacking>
  <vcpu>{{cpus}}</vcpu>
  {{#cpu_shares}}
  <!-- On a full host, a guest gets CPU time in proportion to its CPUs. Shares count only among
       guests, so the node's own services keep their priority. -->
  <cputune>
    <shares>{{.}}</shares>
  </cputune>
  {{/cpu_shares}}
  <!-- Virtio disks use this thread, and leave QEMU's main loop to console, screen and monitor.
       The node switches its polling off. -->
  <iothreads>1</iothreads>

  {{#skips_dad}}
  <!-- A boot waits over a second for IPv6's duplicate address detection, also in a network without
       IPv6. Nobody else can use this guest's addresses, so systemd 252 or later switches it off. -->
  <sysinfo type='smbios'>
    <oemStrings>
      <entry>io.systemd.credential:sysctl.extra=net.ipv6.conf.*.accept_dad=0</entry>
    </oemStrings>
  </sysinfo>
  {{/skips_dad}}

  {{#uefi}}
  <!-- libvirt chooses the firmware image. The variables lie with the instance's disks, so that they
       are deleted with it, and may be there already, copied from the instance's nvram_template. -->
  <os firmware='efi'>
    <type arch='{{kernel_architecture}}' machine='{{machine}}'>hvm</type>
    {{#skips_dad}}<smbios mode='sysinfo'/>{{/skips_dad}}
    <firmware>
      <feature enabled='{{secure_boot}}' name='secure-boot'/>
      <feature enabled='{{secure_boot}}' name='enrolled-keys'/>
    </firmware>
    {{#knows_loader_type}}
    <!-- This excludes firmware without variables, such as that for AMD SEV. -->
    <loader type='pflash'/>
    {{/knows_loader_type}}
    <nvram>{{nvram}}</nvram>
  </os>
  {{/uefi}}
  {{^uefi}}
  <os>
    <type arch='{{kernel_architecture}}' machine='{{machine}}'>hvm</type>
    {{#skips_dad}}<smbios mode='sysinfo'/>{{/skips_dad}}
  </os>
  {{/uefi}}

  {{#amd64}}
  {{#kvm}}
  <features>
    <acpi/>
    <apic/>
    {{#hyperv}}
    <!-- Windows is much quicker with these. Other systems would take the machine for one of Hyper-V. -->
    <hyperv>
      <relaxed state='on'/>
      <vapic state='on'/>
      <spinlocks state='on' retries='8191'/>
      <vpindex state='on'/>
      <runtime state='on'/>
      <synic state='on'/>
      <stimer state='on'/>
      <tlbflush state='on'/>
      <ipi state='on'/>
    </hyperv>
    {{/hyperv}}
  </features>
  <!-- Guests are not migrated, so they may as well have the whole CPU. One socket with all cores:
       Windows for desktops uses no more than one or two sockets. -->
  <cpu mode='host-passthrough' check='none'>
    <topology sockets='1' cores='{{cpus}}' threads='1'/>
    {{#has_pci_devices}}
    <!-- With QEMU's 40 bits of address, the firmware finds no place for the memory of large cards. -->
    <maxphysaddr mode='passthrough'/>
    {{/has_pci_devices}}
  </cpu>
  {{/kvm}}
  {{^kvm}}
  <features>
    <acpi/>
    <apic/>
    <!-- QEMU's default cache of translated code takes 1 GiB of a host for each guest; guests are no
         slower with this. -->
    <tcg>
      <tb-cache unit='MiB'>128</tb-cache>
    </tcg>
  </features>
  <!-- All that QEMU can emulate: its default CPU lacks x86-64-v2, which RHEL 9 needs to boot. With
       la57 Linux has page tables of five levels, which only make it slower here. -->
  <cpu mode='maximum' check='none'>
    <topology sockets='1' cores='{{cpus}}' threads='1'/>
    <feature policy='disable' name='la57'/>
  </cpu>
  {{/kvm}}

  <clock offset='utc'>
    <timer name='rtc' tickpolicy='catchup'/>
    <timer name='pit' tickpolicy='delay'/>
    <timer name='hpet' present='no'/>
    {{#kvm}}{{#hyperv}}<timer name='hypervclock' present='yes'/>{{/hyperv}}{{/kvm}}
  </clock>
  <!-- A suspended guest would count as on, and answer nobody. -->
  <pm>
    <suspend-to-mem enabled='no'/>
  </pm>
  {{/amd64}}

  {{#arm64}}
  {{#kvm}}
  <features>
    <acpi/>
    <!-- KVM offers only the interrupt controller that the host has. -->
    <gic version='host'/>
  </features>
  <cpu mode='host-passthrough' check='none'>
    <topology sockets='1' cores='{{cpus}}' threads='1'/>
  </cpu>
  {{/kvm}}
  {{^kvm}}
  <features>
    <acpi/>
    <!-- Version 2 serves only eight CPUs. -->
    <gic version='3'/>
    <tcg>
      <tb-cache unit='MiB'>128</tb-cache>
    </tcg>
  </features>
  <!-- Newer models sign each return address, which takes QEMU very long to emulate. -->
  <cpu mode='custom' check='none'>
    <model>cortex-a72</model>
    <topology sockets='1' cores='{{cpus}}' threads='1'/>
  </cpu>
  {{/kvm}}
  <clock offset='utc'/>
  {{/arm64}}

  <!-- The node decides about a guest that ended; libvirt does not start it again. -->
  <on_poweroff>destroy</on_poweroff>
  <on_reboot>restart</on_reboot>
  <on_crash>destroy</on_crash>

  <devices>
    <!-- The format is always given: QEMU must never guess it from what a guest wrote there. -->
    {{#disks}}
    <disk type='file' device='{{device}}'>
      <driver name='qemu' type='{{format}}' cache='{{cache}}' io='native' discard='unmap' detect_zeroes='unmap'{{#virtio}} iothread='1'{{/virtio}}/>
      <source file='{{path}}'/>
      {{#backing}}
      <!-- Shared with other guests, so QEMU's user may read it and does not come to own it. -->
      <backingStore type='file'>
        <format type='qcow2'/>
        <source file='{{.}}'>
          <seclabel model='dac' relabel='no'/>
        </source>
        <backingStore/>
      </backingStore>
      {{/backing}}
      {{^backing}}
      <backingStore/>
      {{/backing}}
      <target dev='{{target}}' bus='{{bus}}'/>
      {{#read_only}}
      <readonly/>
      {{/read_only}}
      {{#boot_order}}
      <boot order='{{.}}'/>
      {{/boot_order}}
      {{#scsi_target}}
      <address type='drive' controller='0' bus='0' target='{{.}}' unit='0'/>
      {{/scsi_target}}
    </disk>
    {{/disks}}
    {{#has_scsi}}
    <!-- libvirt's own default is a controller that cloud kernels have no driver for. -->
    <controller type='scsi' index='0' model='virtio-scsi'/>
    {{/has_scsi}}
    {{#has_usb}}
    <controller type='usb' index='0' model='qemu-xhci'/>
    {{/has_usb}}
    {{^has_usb}}
    <!-- An idle USB controller wakes its host many times a second. -->
    <controller type='usb' model='none'/>
    {{/has_usb}}

    {{#arm64}}
    <!-- Each device needs a port. Some stay free for NICs that are plugged in later. -->
    <controller type='pci' index='0' model='pcie-root'/>
    {{#pcie_ports}}
    <controller type='pci' index='{{.}}' model='pcie-root-port'/>
    {{/pcie_ports}}
    <!-- Unlike a PC, this machine has no keyboard of its own. Its firmware knows only this kind. -->
    <input type='keyboard' bus='usb'/>
    {{/arm64}}

    <!-- The node has made the device, with rules on it of what the guest may send (guest.nft), and
         has put it into the bridge of its network. The MTU reaches a guest by virtio; one that sent
         larger frames would lose them silently. -->
    {{#interfaces}}
    <interface type='ethernet'>
      <mac address='{{mac}}'/>
      <target dev='{{tap}}' managed='no'/>
      <model type='{{model}}'/>
      <mtu size='{{mtu}}'/>
    </interface>
    {{/interfaces}}

    <!-- One serial port for two readers: whoever connects, and a log that virtlogd keeps. QEMU
         listens without waiting, so a guest starts with nobody connected. It asks for no password, so
         the port exists only with CONSOLE_ADDRESS. -->
    {{#console_socket}}
    <serial type='unix'>
      <source mode='bind' path='{{.}}'/>
    {{/console_socket}}
    {{^console_socket}}
    <serial type='tcp'>
      <source mode='bind' host='{{console_address}}' service='{{console_port}}'/>
      <protocol type='raw'/>
    {{/console_socket}}
      <log file='{{console_log}}' append='on'/>
      <target port='0'/>
    </serial>

    <!-- Without a password nobody is let in: each viewer is given one of its own, for minutes. -->
    <graphics type='{{vdi_type}}' port='{{vdi_port}}' autoport='no' passwd=''>
      <listen type='address' address='{{vdi_address}}'/>
    </graphics>
    <video>
      <model type='{{video_model}}' vram='{{video_memory_kib}}'/>
    </video>

    {{#side_channels}}
    <channel type='unix'>
      <source mode='bind' path='{{socket}}'/>
      <target type='virtio' name='{{channel}}'/>
    </channel>
    {{/side_channels}}

    <!-- The owner of the host has bound these to vfio-pci, and libvirt leaves that as it is. -->
    {{#pci_functions}}
    <hostdev mode='subsystem' type='pci' managed='no'>
      <driver name='vfio'/>
      <source>
        <address domain='0x{{pci_domain}}' bus='0x{{pci_bus}}' slot='0x{{pci_slot}}' function='0x{{pci_function}}'/>
      </source>
      <address type='pci' bus='{{guest_bus}}' slot='0' function='{{guest_function}}' multifunction='{{multifunction}}'/>
    </hostdev>
    {{/pci_functions}}

    {{#windows}}
    <tpm model='tpm-crb'>
      <backend type='emulator' version='2.0'/>
    </tpm>
    <!-- Windows has no driver for the tablet below. -->
    <input type='tablet' bus='usb'/>
    {{/windows}}

    <!-- A guest that boots from a fresh image has no entropy of its own. -->
    <rng model='virtio'>
      <backend model='random'>/dev/urandom</backend>
    </rng>

    <!-- Instances that release 0.1.0 made keep the devices that they had. -->
    {{#new_devices}}
    <!-- The guest's pointer follows that of the viewer. -->
    <input type='tablet' bus='virtio'/>
    <!-- The host gets back the memory that the guest frees. The guest also reports how much it uses. -->
    <memballoon model='virtio' freePageReporting='on'>
      <stats period='10'/>
    </memballoon>
    {{/new_devices}}
    {{^new_devices}}
    <memballoon model='none'/>
    {{/new_devices}}
  </devices>
  {{#amd64}}
  {{#pci_window_mb}}
  <!-- OVMF before 2023 reserves only 32 GB of addresses for cards. libvirt has no element for this. -->
  <commandline xmlns='http://libvirt.org/schemas/domain/qemu/1.0'>
    <arg value='-fw_cfg'/>
    <arg value='name=opt/ovmf/X-PciMmio64Mb,string={{.}}'/>
  </commandline>
  {{/pci_window_mb}}
  {{/amd64}}
</domain>
