/** The configuration of a workload as text, and the ports that it mentions. */
import { getTemplatePod } from './pod-templates.ts'
import { describeSetting, listWorkloadSettings, type Setting, type SettingSource } from './settings.ts'
import type { Workload } from './workloads.ts'

export interface ConfigurationText extends Pick<Setting, 'kind' | 'name'> {
  /** Describes where the text is, such as `the variable API_URL`. */
  readonly origin: string
  readonly text: string
}

/** The comments of the usual configuration formats and of scripts. */
const COMMENT = /(?<!\S)(#|\/\/)[^\n]*|(?<![^\n])[ \t]*(;|-- )[^\n]*|(?<!\S)\/\*[\s*].*?(\*\/|$)|<!--.*?(-->|$)/gs
/** What a setting has in place of a value that is unknown, or that differs from pod to pod. */
const UNKNOWN_VALUE = /<(key |(metadata|spec|status)\.)[^<>]*>/g

/** Lists the variables, arguments and files of a workload, with `$(NAME)` expanded and without comments. */
export const listConfiguration = (cluster: SettingSource, { object }: Pick<Workload, 'object'>): ConfigurationText[] =>
  listWorkloadSettings(cluster, object)
    .flatMap(({ settings = [] }) => settings)
    .filter(({ kind }) => ['variable', 'argument', 'command', 'file'].includes(kind))
    .map((setting) => {
      const { kind, name, value } = setting
      const mayHaveComments = kind === 'file' || kind === 'command' || value.includes('\n')
      const text = `${kind === 'argument' ? `${name}=` : ''}${mayHaveComments ? value.replace(COMMENT, '') : value}`
        .replaceAll('<metadata.namespace>', getTemplatePod(object).metadata.namespace ?? '')
        .replace(UNKNOWN_VALUE, '$()')
      return { origin: `the ${describeSetting(setting)}`, kind, name, text }
    })

/** Matches a standalone number that could be a port, and before it the pod's own address or the end of a host name. */
const PORT_PATTERN =
  /(?:(?<![\w.-])(localhost|127\.0\.0\.1|0\.0\.0\.0|\[::1?\]):|([a-z]\d*:))?(?<![\w.])([1-9]\d{0,4})\b/g

/** Whose port a number is: the pod's own, as in `localhost:80`, a peer's, as in `db:5432`, or either, as in `--port=80`. */
type PortOwner = 'pod' | 'peer' | 'unknown'

/** Lists the numbers that may be ports. */
export function listPortMentions(text: string): { readonly port: number; readonly owner: PortOwner }[] {
  return [...text.matchAll(PORT_PATTERN)].map(([, ownAddress, hostName, digits]) => {
    const port = Number(digits)
    if (ownAddress !== undefined) return { port, owner: 'pod' }
    return { port, owner: hostName === undefined ? 'unknown' : 'peer' }
  })
}

/** Whether the text has the port in a form that may be the pod's own, as in `--port=80` or `localhost:80`. */
export const mentionsPort = (text: string, port: number): boolean =>
  listPortMentions(text).some((each) => each.port === port && each.owner !== 'peer')
