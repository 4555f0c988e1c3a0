/** What happens when a script reaches a program or a construct that the simulated shell does not know. */

import type { SimulationGapId } from '#api/assumptions/features'
import { requireProgram } from '#protocol/program-registry'
import { BIN_FOLDER } from '../start/installed-commands.ts'
import { NODE_COMMAND } from '../start/node-arguments.ts'
import { isStartScript, PACKAGE_MANAGER } from '../start/package-scripts.ts'
import { isEntryPoint, startDatabase } from '../stored-passwords.ts'
import type { ShellCommandInvocation } from './commands/command.ts'
import { describeCommand } from './describe-command.ts'
import { InputPendingError } from './errors.ts'
import { UnsupportedScriptError } from './limits.ts'
import { hasWriter } from './pipes.ts'
import {
  applyVolumeMarks,
  findShellProcess,
  getWallClockTime,
  isLastCommand,
  type Mutable,
  type ProcessBlockReason,
  recordShellSimulationGap,
  removeDescendantProcesses,
  type ShellProcess,
  type ShellRunContext,
  type ShellStackFrame,
} from './process.ts'
import { markSkippedCommand, markSkippedWrites } from './skipped-writes.ts'
import type { ShellPipeline } from './syntax.ts'
import { recordUnknownWrites } from './unknown-files.ts'
import { unwindStack } from './unwind.ts'

const setOf = (names: string): ReadonlySet<string> => new Set(names.trim().split(/\s+/))

const NETWORK_CLIENTS = setOf(
  'arping dig ftpget ftpput grpcurl host ncat netcat ping ping6 pscan rdate ssh telnet tftp traceroute traceroute6 whois',
)
const PACKAGE_MANAGERS = setOf('apk apt apt-get dpkg')
// The next three sets include every tool of BusyBox and GNU coreutils that is not simulated.
/** Tools of base images that finish at once. Their effects and output are not modelled. */
const SHORT_LIVED_TOOLS = setOf(`
  addgroup adduser adjtimex arch arp arping ascii b2sum base32 basenc bbconfig bc beep blkdiscard blkid blockdev brctl
  bzcat cal chattr chcon chgrp chown chpasswd chvt cksum clear cmp comm crc32 cryptpw dc deallocvt delgroup deluser
  devmem df diff dir dircolors dmesg dnsdomainname du dumpkmap dumpleases eject ether-wake expand factor fatattr fbset
  fdflush fdformat fdisk fgconsole findfs flash_eraseall flash_lock flash_unlock flashcp fmt fold free freeramdisk
  fsck fsck.minix fsfreeze fstrim fsync ftpput fuser getent getfattr getopt groupadd groups halt hd hdparm hexdump
  hostid hwclock i2cdetect i2cdump i2cget i2cset i2ctransfer ifconfig ifdown ifenslave ifup insmod ip ipaddr
  ipcalc ipcrm ipcs iplink ipneigh iproute iprule iptunnel join kbd_mode killall killall5 last less loadfont loadkmap
  logger logname losetup lpq lpr lsattr lsmod lsof lspci lsscsi lsusb lzcat lzopcat man md5sum
  md5sum.textutils mesg mkpasswd mktemp modinfo modprobe more mountpoint mt nameif nandwrite netstat nl nologin
  numfmt od partprobe passwd paste pathchk pgrep pidof ping ping6 pinky pipe_progress pkill pmap poweroff pr pscan
  pstree ptx pwdx raidautorun rdate rdev readahead readlink readprofile realpath reboot renice reset rev rfkill rmmod
  route rpm2cpio runlevel seedrng setconsole setfattr setfont setkeycodes setlogcons setserial sha1sum sha224sum
  sha256sum sha384sum sha3sum sha512sum shuf smemcap strings stty sum sv svok swapoff swapon sync sysctl tac tc
  telnet traceroute traceroute6 tree ts tsort tty ttysize tunctl tune2fs ubiattach ubidetach ubimkvol ubirename
  ubirmvol ubirsvol ubiupdatevol ulimit umount unexpand uptime useradd users uuencode vconfig vdir volname w wall
  which who whois xzcat zcat`)
/** These also finish at once, and may write files that the script reads later. */
const FILE_WRITING_TOOLS = setOf(`
  add-shell ar bunzip2 bzip2 cpio crontab csplit depmod dos2unix dpkg-deb ed fallocate find ftpget gunzip gzip install
  link ln lzma lzop makedevs makemime mdev mkdosfs mke2fs mkfifo mkfs.ext2 mkfs.minix mkfs.reiser mkfs.vfat mknod
  mkswap mount nanddump nuke patch pivot_root popmaildir reformime remove-shell rpm shred split tftp truncate
  uncompress unix2dos unlink unlzma unlzop unxz unzip uudecode xargs xxd xz`)
/** Tools of base images that may run for any length of time, or whose name a server may have too, such as `svc`. */
const LONG_LIVED_TOOLS = setOf(`
  acpid bootchartd chat chpst chroot chrt conspy crond cttyhack dhcprelay dnsd envdir envuidgid fakeidentd fbsplash
  flock ftpd getty hexedit hush ifplugd inetd init inotifyd ionice iostat klogd linux32 linux64 linuxrc login logread
  lpd microcom mim mpstat nbd-client nice nmeter nsenter ntpd openvt powertop resize resume rtcwake run-init run-parts
  runcon runsv runsvdir rx script scriptreplay sendmail setarch setpriv setsid setuidgid showkey slattach softlimit
  ssl_client start-stop-daemon stdbuf su sulogin svc svlogd switch_root syslogd taskset tcpsvd telnetd tftpd time top
  udhcpc udhcpc6 udhcpd udpsvd uevent unshare vi vlock watch watchdog zcip`)
const UNSUPPORTED_BUILTINS =
  setOf(`[[ alias bg builtin caller chdir compgen complete declare dirs disown enable fg hash help
  history jobs mapfile popd pushd readarray shopt times type typeset unalias`)

/** Init programs and `cross-env`, which run their arguments as a child and pass signals on to it. */
export const INIT_PROGRAM = /^(?:.*\/)?(?:tini(?:-static)?|dumb-init|docker-init|catatonit|cross-env)$/

export const mayStartNodeProgram = (name: string): boolean =>
  [NODE_COMMAND, PACKAGE_MANAGER, BIN_FOLDER, INIT_PROGRAM].some((pattern) => pattern.test(name))

export const stripBinDirectory = (name: string): string => name.replace(/^(?:\/usr)?(?:\/local)?\/s?bin\//, '')

/** Whether base images have this program although it is not simulated. */
export const isBaseImageTool = (name: string): boolean =>
  [SHORT_LIVED_TOOLS, FILE_WRITING_TOOLS, LONG_LIVED_TOOLS, PACKAGE_MANAGERS].some((tools) =>
    tools.has(stripBinDirectory(name)),
  )

export const classifyUnsimulatedProgram = (name: string): SimulationGapId =>
  NETWORK_CLIENTS.has(stripBinDirectory(name)) ? 'network-client' : 'unknown-program'

export function rejectUnsupportedBuiltin(name: string): void {
  if (UNSUPPORTED_BUILTINS.has(name)) throw new UnsupportedScriptError(`shell builtin ${name}`)
}

/**
 * Assumes that the program works.
 *
 * @throws {UnsupportedScriptError} When a pipe or a command substitution needs its output, or a branch its exit code.
 */
export function stubUnsimulatedProgram(
  { run, process, argv }: ShellCommandInvocation,
  name: string,
): number | ProcessBlockReason {
  const feature = classifyUnsimulatedProgram(name)
  if (isShellOutputCaptured(process)) throw new UnsupportedScriptError(`output of ${name}`, feature)
  if (isLoopOrBranchCondition(process)) throw new UnsupportedScriptError(`result of ${name}`, feature)
  const tool = stripBinDirectory(name)
  const isShortLived = isShortLivedProgram(name)
  const mayChangeState = !isShortLived || FILE_WRITING_TOOLS.has(tool)
  if (mayChangeState && isProgramStart(run, process))
    recordShellSimulationGap(run, 'skipped-command', describeCommand(argv))
  else recordAssumedResult(run, process, feature, name)
  // As the reader of a pipeline, the program runs for as long as the writer does.
  if (isLastCommand(process) && hasWriter(run, process.input)) throw new InputPendingError()
  // These run until they are stopped, but listen on no port.
  if (!process.isExec && isEndlessMonitor(tool, argv)) return { on: 'forever' }
  if (PACKAGE_MANAGERS.has(tool)) run.hasOtherPrograms = true
  // A probe such as `pg_isready` only looks, and must not put the server's data in doubt.
  if (!process.isUserCommand && !process.isProbe && mayChangeState) recordUnknownWrites(run)
  // An entry point starts its image's server, wherever the script calls it.
  const isServer = !isShortLived && (isEntryPoint(name) || mayAssumeEntry(run, process))
  if (mayChangeState) markSkippedCommand(run, process, argv, isServer)
  if (isShortLived) return 0
  if (process.isExec) return process.assumedStatus
  if (isEntryPoint(name)) runEntryPoint(run, process, argv.slice(1))
  if (!precedesMainCommand(run, process)) {
    // The program is taken for a server. If the real one ends, the commands after it run.
    if (run.unknownProgram.exits === undefined) markSkippedWrites(run, listCallers(run, process), name, name)
    return waitForUnknownProgram(run, name)
  }
  run.hasSkippedProgram = true
  return process.assumedStatus
}

function runEntryPoint(run: ShellRunContext, { variables }: ShellProcess, args: readonly string[]): void {
  const { changes, gaps } = startDatabase({ image: run.image, args, getVariables: () => variables, files: run.files })
  applyVolumeMarks(run, changes)
  run.assumptions.push(...gaps)
}

export function isShortLivedProgram(name: string): boolean {
  const tool = stripBinDirectory(name)
  if (NETWORK_CLIENTS.has(tool) || PACKAGE_MANAGERS.has(tool)) return true
  // Base images leave this folder empty, so `/usr/local/bin/logger` is the image's own program.
  if (name.startsWith('/usr/local/')) return false
  return SHORT_LIVED_TOOLS.has(tool) || FILE_WRITING_TOOLS.has(tool)
}

/** Whether the process belongs to the command of a container, including an init container, of a program's image. */
const isProgramStart = (run: ShellRunContext, process: ShellProcess): boolean =>
  run.nodeProgram !== undefined && !process.isExec

/** Records the assumption that a command works. The caller of `kubectl exec` is told that its result rests on that. */
export function recordAssumedResult(
  run: ShellRunContext,
  process: Mutable<ShellProcess>,
  feature: SimulationGapId,
  detail: string,
): void {
  recordShellSimulationGap(run, feature, detail)
  if (!process.isUserCommand) return
  const root = findScriptRoot(run, process)
  root.collected = { unsimulated: detail, ...root.collected }
}

const isEndlessMonitor = (tool: string, argv: readonly string[]): boolean =>
  tool === 'watch' ||
  (tool === 'top' && !argv.some((arg) => /^-\w*n/.test(arg))) ||
  (['arping', 'ping', 'ping6'].includes(tool) && !argv.some((arg) => /^-\w*[cw]/.test(arg)))

const isCondition = (frame: ShellStackFrame): boolean => frame.is === 'if' || (frame.is === 'loop' && frame.testing)
const isLoopOrBranchCondition = ({ frames }: ShellProcess): boolean => frames.some(isCondition)

/** Whether the current command is the condition of a loop, or of an `if` inside a loop. */
function isRepeatedCondition(run: ShellRunContext, process: ShellProcess): boolean {
  const frames = listCallers(run, process)
    .toReversed()
    .flatMap((caller) => caller.frames)
  const outermostLoop = frames.findIndex((frame) => frame.is === 'loop' || frame.is === 'for')
  return outermostLoop !== -1 && frames.slice(outermostLoop).some(isCondition)
}

/** Lists a process and then its ancestors, as far as each waits for the one before. */
function listCallers(run: ShellRunContext, process: ShellProcess): ShellProcess[] {
  const parent = findShellProcess(run, process.parent)
  const isAwaited = parent?.blocked?.on === 'child' && parent.blocked.pid === process.pid
  return isAwaited ? [process, ...listCallers(run, parent)] : [process]
}

const findPackageScripts = ({ frames }: ShellProcess) => frames.find((frame) => frame.is === 'package-scripts')
const runsStartScript = (process: ShellProcess): boolean => isStartScript(findPackageScripts(process)?.running ?? '')

/** Whether the current command is the one that serves in the container's `npm start`. */
export function endsStartScript(run: ShellRunContext, process: ShellProcess): boolean {
  // In `nest start | pino-pretty`, the first stage serves.
  const parent = findShellProcess(run, process.parent)
  const frame = parent?.frames.at(-1)
  const isFirstStage = parent !== undefined && frame?.is === 'pipeline' && frame.stages[0]?.pid === process.pid
  const caller = isFirstStage ? parent : process
  return listCallers(run, caller).some(runsStartScript) && mayAssumeEntry(run, caller)
}

/** The program's entry is usually a server, so it never stands for an unknown command that has to finish. */
export const mayAssumeEntry = (run: ShellRunContext, process: ShellProcess): boolean =>
  !process.isExec && !run.settings.runsToCompletion && !precedesMainCommand(run, process)

/** In `./migrate && exec ./server`, the first program must finish. So must one before the user's own program. */
export function precedesMainCommand(run: ShellRunContext, process: ShellProcess): boolean {
  if (run.nodeProgram === undefined) return hasMainCommandLeft(run, process)
  const callers = listCallers(run, process)
  const lastManager = callers.findLastIndex(findPackageScripts)
  return callers.some((caller, i) => {
    const scripts = findPackageScripts(caller)
    if (scripts !== undefined) return scripts.remaining.some(({ name }) => scripts.running === `pre${name}`)
    // The last command of a package's script is its main one, even if it is unknown, as in `tsc && nest start`.
    return hasMainCommandLeft(run, caller) || (i < lastManager && caller.frames.some(continuesAfterSuccess))
  })
}

function continuesAfterSuccess(frame: ShellStackFrame): boolean {
  if (frame.is === 'andOr') return frame.rest.slice(frame.next).some(({ after }) => after === 'success')
  return frame.is === 'script' && frame.next < frame.script.length
}

function hasMainCommandLeft({ nodeProgram }: ShellRunContext, { frames }: ShellProcess): boolean {
  const isMainName = (name: string): boolean => {
    if (name === 'exec') return true
    if (nodeProgram === undefined) return false
    return mayStartNodeProgram(name) || Object.hasOwn(requireProgram(nodeProgram).image?.dependencyCommands ?? {}, name)
  }
  const isMain = ({ commands: [command] }: ShellPipeline): boolean =>
    command?.is === 'simple' && command.words[0]?.some((part) => part.is === 'text' && isMainName(part.text)) === true
  return frames.some((frame) => {
    if (frame.is === 'andOr') return frame.rest.slice(frame.next).some(({ pipeline }) => isMain(pipeline))
    const last = frame.is === 'script' && frame.next < frame.script.length ? frame.script.at(-1) : undefined
    return last !== undefined && isMain(last.rest.at(-1)?.pipeline ?? last.first)
  })
}

/** Whether the script itself reads the output, as opposed to the log, a file or the caller of an exec. */
export const isShellOutputCaptured = ({ out }: ShellProcess): boolean => out.to === 'pipe'

/** @param name The command or construct that is not simulated. */
function waitForUnknownProgram(run: ShellRunContext, name: string): ProcessBlockReason {
  const { now, nodeProgram } = run
  const { exits } = run.unknownProgram
  // The stand-in would serve in the program's place. A start elsewhere, as in an init container, does not excuse that.
  if (exits === undefined && nodeProgram !== undefined)
    recordShellSimulationGap(run, 'unsupported-call', `${name}, where node or npm start should run ${nodeProgram.name}`)
  if (exits === undefined) return { on: 'forever', isUnknownProgram: true }
  return { on: 'time', until: now + Math.max(1, exits.afterMs), status: exits.code, isUnknownProgram: true }
}

export const isRunningUnsimulatedProgram = ({ blocked }: ShellProcess): boolean =>
  blocked !== undefined && 'isUnknownProgram' in blocked

/**
 * Replaces the whole script that `process` belongs to by an unknown program. An interactive shell prompts again.
 *
 * @param frames The stack of `process` before the step that has failed, which still has the current command.
 */
export function abandonUnsupportedShellScript(
  run: ShellRunContext,
  process: Mutable<ShellProcess>,
  { feature, message }: UnsupportedScriptError,
  frames: readonly ShellStackFrame[],
): void {
  recordAssumedResult(run, process, feature, message)
  if (isProgramStart(run, process))
    recordShellSimulationGap(run, 'skipped-command', `the rest of the shell script, starting at ${message}`)
  const isWaitLoop = isRepeatedCondition(run, process)
  const root = findScriptRoot(run, process)
  // The caller of `kubectl exec` is told at once.
  if (!root.isUserCommand && !root.isProbe) {
    const others = run.processes.filter((each) => each !== process && findScriptRoot(run, each) === root)
    markSkippedWrites(run, [{ ...process, frames }, ...others], message)
  }
  removeDescendantProcesses(run, root.pid)
  const notice = `sh: not simulated: ${message.slice(0, 200)}\n`
  const stream = root.terminal ? 'stdout' : 'stderr'
  if (root.isExec) root.collected = { ...root.collected, [stream]: root.collected[stream] + notice }
  else run.output.push({ at: getWallClockTime(run), stream, text: notice })
  root.pendingSignals = []
  if (root.frames[0]?.is === 'prompting') {
    unwindStack(root, 1)
    root.status = 2
    root.blocked = undefined
    return
  }
  root.isShell = false
  root.frames = []
  root.traps = {}
  root.variables = {}
  root.unexported = {}
  root.status = root.assumedStatus
  if (!root.isExec) recordUnknownWrites(run)
  root.blocked = root.isExec ? undefined : { ...waitForUnknownProgram(run, message), ...(isWaitLoop && { isWaitLoop }) }
}

/** An orphan of an exec has the container's first process as its parent, but is no part of that script. */
function findScriptRoot(run: ShellRunContext, process: Mutable<ShellProcess>): Mutable<ShellProcess> {
  const parent = findShellProcess(run, process.parent)
  return parent?.isExec === process.isExec ? findScriptRoot(run, parent) : process
}
