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

/** Matches a standalone number that could be a port. The first group matches if a host name precedes it. */
const PORT_PATTERN = /([a-z]\d*:)?(?<![\w.])([1-9]\d{0,4})\b/g

/** Lists the numbers that may be ports. One that follows a host name, as in `db:5432`, is usually that of a peer. */
export const listPortMentions = (text: string) =>
  [...text.matchAll(PORT_PATTERN)].map(([, host, port]) => ({ port: Number(port), hasHost: host !== undefined }))

/** Whether the text has the port without a host name, as in `--port=80` or `0.0.0.0:80`. */
export const mentionsPort = (text: string, port: number): boolean =>
  listPortMentions(text).some((each) => each.port === port && !each.hasHost)
