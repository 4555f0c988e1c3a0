/** Programs that describe the container's user, host name and node. */
import { KERNEL_VERSION } from '#protocol/host'
import { isBusyBoxImage } from '../dialect.ts'
import { UnsupportedScriptError } from '../limits.ts'
import { recordShellSimulationGap } from '../process.ts'
import { getStandardName, resolveUser } from '../user.ts'
import { failShellCommand, readFileContent, type ShellCommandInvocation } from './command.ts'
import { booleanOption, defineTool, refuse, type Tools } from './tool.ts'
import { printLines } from './tool-io.ts'

export const identityTools: Tools = {
  id: defineTool({
    options: {
      user: booleanOption('-u'),
      group: booleanOption('-g'),
      groups: booleanOption('-G'),
      name: booleanOption('-n'),
      real: booleanOption('-r'),
    },
    maxSimulatedOperands: 0,
    run(invocation) {
      const { options } = invocation
      const kinds = ID_KINDS.filter((kind) => options[kind])
      if (kinds.length !== 1 && Object.keys(options).length > 0)
        return failShellCommand(invocation, 'use one of -u, -g and -G')
      return printIds(invocation, kinds[0], options.name)
    },
  }),
  whoami: defineTool({ options: {}, maxOperands: 0, run: (invocation) => printIds(invocation, 'user', true) }),
  hostname: defineTool({
    options: {
      short: booleanOption('-s'),
      domain: booleanOption('-d'),
      full: booleanOption('-f', '--fqdn'),
      address: booleanOption('-i', '-I'),
    },
    maxSimulatedOperands: 0,
    run(invocation) {
      const { hostname } = invocation.run
      const { options } = invocation
      const entries = (readFileContent(invocation, '/etc/hosts') ?? '').split('\n').map((line) => line.split(/\s+/))
      const [ip, fqdn = hostname] = entries.find((entry) => entry[0] !== '#' && entry.includes(hostname)) ?? []
      const [short = '', ...domain] = fqdn.split('.')
      if (options.full) return printLine(invocation, fqdn)
      if (options.short) return printLine(invocation, short)
      if (options.domain) return domain.length === 0 ? 0 : printLine(invocation, domain.join('.'))
      if (options.address) return printLine(invocation, ip ?? refuse(invocation, '-i without an entry in /etc/hosts'))
      return printLine(invocation, hostname)
    },
  }),
  uname: defineTool({
    options: {
      system: booleanOption('-s'),
      node: booleanOption('-n'),
      release: booleanOption('-r'),
      machine: booleanOption('-m'),
      all: booleanOption('-a'),
    },
    maxOperands: 0,
    run(invocation) {
      const { run, options } = invocation
      if (options.machine || options.all) recordShellSimulationGap(run, 'process-environment', 'uname reports x86_64')
      const parts = { system: 'Linux', node: run.hostname, release: KERNEL_VERSION, machine: 'x86_64' }
      const selected = Object.entries(parts).filter(([name]) => options.all || name in options)
      return printLine(invocation, selected.map(([, value]) => value).join(' ') || parts.system)
    },
  }),
  nproc: defineTool({
    options: {},
    maxSimulatedOperands: 0,
    // A CPU limit is a quota, which hides no processors.
    run: (invocation) => printLine(invocation, String(Math.ceil(invocation.run.settings.cpuCount ?? 1))),
  }),
}

const ID_KINDS = ['user', 'group', 'groups'] as const

const printLine = (invocation: ShellCommandInvocation, text: string): number => printLines(invocation, [text])

/** Implements `id`. A user that the image does not list has no name, and the group 0. */
function printIds(
  invocation: ShellCommandInvocation,
  kind: (typeof ID_KINDS)[number] | undefined,
  showsName = false,
): number {
  const { run, argv } = invocation
  const { runAsGroup, supplementalGroups = [] } = run.settings
  const { uid, name, isAssumed } = resolveUser(run.settings)
  const gid = runAsGroup ?? (name === 'nobody' ? uid : 0)
  const user = { id: uid, name }
  const groups = [...new Set([gid, ...supplementalGroups.toSorted((a, b) => a - b)])].map((id) => ({
    id,
    name: getStandardName(id),
  }))
  const group = groups.slice(0, 1)
  const selected = kind && { user: [user], group, groups }[kind]
  const unnamed = selected?.find((each) => each.name === undefined)
  // Only of a base image is it known that it lacks the name.
  if (showsName && unnamed !== undefined && run.hasOtherPrograms)
    throw new UnsupportedScriptError(`the name of ID ${unnamed.id}`, 'process-environment')
  const isKnown = (kind === 'user' && !isAssumed) || (kind === 'group' && runAsGroup !== undefined)
  if (!isKnown && (isAssumed || (uid !== 0 && run.hasOtherPrograms)))
    recordShellSimulationGap(run, 'process-environment', `${argv[0]} reports uid ${uid} and gid ${gid}`)
  const format = (entries: typeof groups): string =>
    entries.map((each) => (each.name === undefined ? each.id : `${each.id}(${each.name})`)).join(',')
  if (selected === undefined) {
    // The kernel sorts the groups. GNU's id moves the primary one to the front, which BusyBox does only for -G.
    const listed = isBusyBoxImage(run.image) ? groups.toSorted((a, b) => a.id - b.id) : groups
    return printLine(invocation, `uid=${format([user])} gid=${format(group)} groups=${format(listed)}`)
  }
  if (!showsName) return printLine(invocation, selected.map(({ id }) => id).join(' '))
  if (unnamed !== undefined) return failShellCommand(invocation, `unknown ID ${unnamed.id}`)
  return printLine(invocation, selected.map((each) => each.name).join(' '))
}
