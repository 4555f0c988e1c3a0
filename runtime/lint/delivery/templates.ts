/**
 * Finds the output of a broken template, such as a Helm chart's, in a container's variables, arguments and files. For
 * example, a missing value leaves `<no value>`, or an address without a host such as `postgres://:5432`.
 */

import { getId } from '#runtime/cluster-state/queries/pod-templates'
import { describeSetting, type Setting } from '#runtime/cluster-state/queries/settings'
import { defineLintRule } from '../rule.ts'
import { listAllContainers } from '../view.ts'

/** Matches the start of a database or broker URL. These need a host, unlike a listen address such as `http://:80`. */
const CLIENT_URL = String.raw`\b(?:rediss?|postgres(?:ql)?|mysql|mongodb|amqps?)://(?:[^\s/@]*@)?`

/**
 * Typical output of a broken template. Scripts and files may contain it on purpose, so only `inText` patterns apply
 * there.
 */
const BROKEN_TEMPLATE_PATTERNS = [
  { name: 'a formatting error', pattern: /%!\w?\((<nil>|MISSING|BADINDEX|EXTRA |[\w.*[\] {}]{1,40}=)/, inText: true },
  { name: 'a missing value', pattern: /(:\/\/|\w=)<(no value|nil)>/, inText: true },
  { name: 'a missing value', pattern: /<(no value|nil)>/ },
  { name: 'a map in the notation of Go', pattern: /(?<!\w)map\[(\]|[\w./-]+:)/ },
  { name: 'a whole number with an exponent', pattern: /^\d(\.\d+)?e\+(0[6-9]|1\d)$/ },
  { name: 'a Helm expression that was not rendered', pattern: /\{\{-? *(\.Values\.[a-z]|\.Release\.Name|include ")/ },
  { name: 'an address without a host', pattern: new RegExp(String.raw`${CLIENT_URL}:\d*(/[^@]*)?$`) },
  { name: 'an address without a port', pattern: new RegExp(String.raw`(${CLIENT_URL}|https?://)[\w.-]+:(/[^@]*)?$`) },
  { name: 'an address without a namespace', pattern: /\w\.\.svc\b/, inText: true },
]

function findTemplateMistake({ kind, value }: Setting): string | undefined {
  const isText = kind === 'file' || value.trim().includes('\n') || (kind === 'command' && /["'|;]/.test(value))
  const text = isText ? value.replace(/^[ \t]*#.*/gm, '') : value
  return BROKEN_TEMPLATE_PATTERNS.find(({ pattern, inText }) => (inText || !isText) && pattern.test(text))?.name
}

export const brokenTemplateOutput = defineLintRule({
  id: 'template-debris',
  summary:
    'An environment variable, argument or file looks like the output of a template that lacked a value: it contains text such as `<no value>`, or an address without a host.',
  severity: 'warning',
  detect: (view) =>
    listAllContainers(view).flatMap(({ workload, container, settings = [] }) =>
      settings.flatMap((setting) => {
        const mistake = findTemplateMistake(setting)
        if (mistake === undefined) return []
        const value = view.formatValue(setting)
        return {
          object: getId(workload),
          detail: setting.name || setting.kind,
          message: `the ${describeSetting(setting)} of container ${container.name} has ${mistake}${value ? `: ${value}` : ''}`,
          evidence: ['A template leaves such text when a value is missing or has the wrong type'],
        }
      }),
    ),
  fix: 'Set the value that the template reads, or correct the template.',
})
