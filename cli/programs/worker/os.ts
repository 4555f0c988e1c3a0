/** `node:os`. The hardware is not simulated, so a program sees one processor and 4 GiB of memory. */
import { getBinding, replace } from './internals.ts'
import { getUptimeMs, start, startMonotonicMs, throwUnsupported } from './kernel.ts'
import { FREE_MEMORY_BYTES, readFixed, TOTAL_MEMORY_BYTES } from './metrics.ts'

const NO_MAC_ADDRESS = '00:00:00:00:00:00'
const NO_SCOPE_ID = -1

/** The binding is replaced, and not the module, because `navigator` reads it too. Its lists are flat arrays. */
export function installOs(): void {
  const { uid } = start
  // These are the users of the image `node`.
  const username = uid === 0 ? 'root' : 'node'
  const user = { username, homedir: uid === 0 ? '/root' : `/home/${username}` }
  replace(getBinding('os'), {
    getHostname: () => start.hostname,
    getOSInformation: () => ['Linux', '#1 SMP', '6.1.0', process.arch === 'arm64' ? 'aarch64' : 'x86_64'],
    getHomeDirectory: () => process.env['HOME'] ?? user.homedir,
    getUserInfo: readFixed('os.userInfo', { uid, gid: uid, ...user, shell: '/bin/bash' }),
    getUptime: () => (startMonotonicMs + getUptimeMs()) / 1000,
    getAvailableParallelism: readFixed('os.availableParallelism', 1),
    getCPUs: readFixed('os.cpus', ['simulated', 0, 0, 0, 0, 0, 0]),
    getLoadAvg: readFixed('os.loadavg', null),
    getTotalMem: readFixed('os.totalmem', TOTAL_MEMORY_BYTES),
    getFreeMem: readFixed('os.freemem', FREE_MEMORY_BYTES),
    getPriority: () => 0,
    setPriority: () => throwUnsupported('os.setPriority'),
    getInterfaceAddresses: () =>
      [
        ['lo', '127.0.0.1', '255.0.0.0', 'IPv4', NO_MAC_ADDRESS, true, NO_SCOPE_ID],
        ['eth0', start.ip, '255.255.255.0', 'IPv4', NO_MAC_ADDRESS, false, NO_SCOPE_ID],
      ].flat(),
  })
}
