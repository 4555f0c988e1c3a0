/**
 * Format validators for names and values (k8s.io/apimachinery/pkg/util/validation). Each returns upstream's error
 * messages, or an empty list if the value is valid.
 */

type ErrorMessages = readonly string[]

const LABEL = '[a-z0-9]([-a-z0-9]*[a-z0-9])?'
const SUBDOMAIN = `${LABEL}(\\.${LABEL})*`
const LABEL_1035 = '[a-z]([-a-z0-9]*[a-z0-9])?'
const QUALIFIED = '([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]'
const LABEL_VALUE = `(${QUALIFIED})?`
const WILDCARD = `\\*\\.${SUBDOMAIN}`
const CONFIG_KEY = '[-._a-zA-Z0-9]+'
const C_IDENTIFIER = '[A-Za-z_][A-Za-z0-9_]*'

const toAnchoredRegExp = (pattern: string): RegExp => new RegExp(`^${pattern}$`)
const IS_LABEL = toAnchoredRegExp(LABEL)
const IS_SUBDOMAIN = toAnchoredRegExp(SUBDOMAIN)
const IS_LABEL_1035 = toAnchoredRegExp(LABEL_1035)
const IS_QUALIFIED = toAnchoredRegExp(QUALIFIED)
const IS_LABEL_VALUE = toAnchoredRegExp(LABEL_VALUE)
const IS_WILDCARD = toAnchoredRegExp(WILDCARD)
const IS_CONFIG_KEY = toAnchoredRegExp(CONFIG_KEY)
const IS_C_IDENTIFIER = toAnchoredRegExp(C_IDENTIFIER)

const validateMaxLength = (value: string, maxLength: number): ErrorMessages =>
  value.length > maxLength ? [`must be no more than ${maxLength} characters`] : []

/** Formats an error message with examples and the regular expression (`RegexError`). */
function regexError(message: string, pattern: string, ...examples: readonly string[]): string {
  const exampleText = examples.map((example) => `'${example}', `).join(' or ')
  return `${message} (${exampleText === '' ? '' : `e.g. ${exampleText}`}regex used for validation is '${pattern}')`
}

export const formatInclusiveRangeError = (low: number, high: number): string =>
  `must be between ${low} and ${high}, inclusive`

/** Ports `IsDNS1123Label`, used for namespace, container and volume names. */
export function validateDns1123Label(value: string): ErrorMessages {
  const lengthErrors = validateMaxLength(value, 63)
  if (IS_LABEL.test(value)) return lengthErrors
  if (IS_SUBDOMAIN.test(value)) return [...lengthErrors, 'must not contain dots']
  return [...lengthErrors, LABEL_ERROR]
}
const LABEL_ERROR = regexError(
  "a lowercase RFC 1123 label must consist of lower case alphanumeric characters or '-', and must start and end with an alphanumeric character",
  LABEL,
  'my-name',
  '123-abc',
)

/** Ports `IsDNS1123Subdomain`, used for most object names. */
export function validateDns1123Subdomain(value: string): ErrorMessages {
  if (IS_SUBDOMAIN.test(value)) return validateMaxLength(value, 253)
  return [...validateMaxLength(value, 253), SUBDOMAIN_ERROR]
}
const SUBDOMAIN_ERROR = regexError(
  "a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '-' or '.', and must start and end with an alphanumeric character",
  SUBDOMAIN,
  'example.com',
)

/** Ports `IsDNS1035Label`, used for Service names. */
export function validateDns1035Label(value: string): ErrorMessages {
  if (IS_LABEL_1035.test(value)) return validateMaxLength(value, 63)
  return [...validateMaxLength(value, 63), LABEL_1035_ERROR]
}
const LABEL_1035_ERROR = regexError(
  "a DNS-1035 label must consist of lower case alphanumeric characters or '-', start with an alphabetic character, and end with an alphanumeric character",
  LABEL_1035,
  'my-name',
  'abc-123',
)

/** Ports `IsWildcardDNS1123Subdomain`, used for Ingress hosts. */
export function validateWildcardDns1123Subdomain(value: string): ErrorMessages {
  if (IS_WILDCARD.test(value)) return validateMaxLength(value, 253)
  return [...validateMaxLength(value, 253), WILDCARD_ERROR]
}
const WILDCARD_ERROR = regexError(
  "a wildcard DNS-1123 subdomain must start with '*.', followed by a valid DNS subdomain, which must consist of lower case alphanumeric characters, '-' or '.' and end with an alphanumeric character",
  WILDCARD,
  '*.example.com',
)

/** Ports `IsQualifiedName`, used for label, annotation and taint keys and for resource names. */
export function validateQualifiedName(value: string): ErrorMessages {
  const parts = value.split('/')
  if (parts.length > 2)
    return [
      `a qualified name ${QUALIFIED_ERROR} with an optional DNS subdomain prefix and '/' (e.g. 'example.com/MyName')`,
    ]
  const name = parts.at(-1) as string
  return [...(parts.length === 2 ? prefixErrors(parts[0] as string) : []), ...namePartErrors(name)]
}
const QUALIFIED_ERROR = regexError(
  "must consist of alphanumeric characters, '-', '_' or '.', and must start and end with an alphanumeric character",
  QUALIFIED,
  'MyName',
  'my.name',
  '123-abc',
)
const EMPTY_ERROR = 'must be non-empty'

const prefixErrors = (prefix: string): ErrorMessages =>
  (prefix === '' ? [EMPTY_ERROR] : validateDns1123Subdomain(prefix)).map((message) => `prefix part ${message}`)

function namePartErrors(name: string): ErrorMessages {
  const length = name === '' ? [EMPTY_ERROR] : validateMaxLength(name, 63)
  const formatErrors = IS_QUALIFIED.test(name) ? [] : [QUALIFIED_ERROR]
  return [...length, ...formatErrors].map((message) => `name part ${message}`)
}

/** Ports upstream's `IsValidLabelValue`. */
export function validateLabelValue(value: string): ErrorMessages {
  if (IS_LABEL_VALUE.test(value)) return validateMaxLength(value, 63)
  return [...validateMaxLength(value, 63), LABEL_VALUE_ERROR]
}
const LABEL_VALUE_ERROR = regexError(
  "a valid label must be an empty string or consist of alphanumeric characters, '-', '_' or '.', and must start and end with an alphanumeric character",
  LABEL_VALUE,
  'MyValue',
  'my_value',
  '12345',
)

/** Ports `IsConfigMapKey`, used for ConfigMap and Secret keys. */
export function validateConfigMapKey(value: string): ErrorMessages {
  const formatErrors = IS_CONFIG_KEY.test(value) ? [] : [CONFIG_KEY_ERROR]
  return [...validateMaxLength(value, 253), ...formatErrors, ...validateNoDotSegments(value)]
}
const CONFIG_KEY_ERROR = regexError(
  "a valid config key must consist of alphanumeric characters, '-', '_' or '.'",
  CONFIG_KEY,
  'key.name',
  'KEY_NAME',
  'key-name',
)
function validateNoDotSegments(value: string): ErrorMessages {
  if (value === '.') return ["must not be '.'"]
  if (value === '..') return ["must not be '..'"]
  return value.startsWith('..') ? ["must not start with '..'"] : []
}

/** Ports upstream's `IsCIdentifier`. */
export const validateCIdentifier = (value: string): ErrorMessages =>
  IS_C_IDENTIFIER.test(value) ? [] : [C_IDENTIFIER_ERROR]
const C_IDENTIFIER_ERROR = regexError(
  "a valid C identifier must start with alphabetic character or '_', followed by a string of alphanumeric characters or '_'",
  C_IDENTIFIER,
  'my_name',
  'MY_NAME',
  'MyName',
)

/** Ports `IsRelaxedEnvVarName`, the default in Kubernetes v1.32. */
export function validateRelaxedEnvVarName(value: string): ErrorMessages {
  if (value === '') return ['environment variable name must be non-empty']
  return IS_RELAXED.test(value) ? [] : [RELAXED_ERROR]
}
const IS_RELAXED = /^[ -<>-~]+$/
const RELAXED_ERROR = "a valid environment variable name must consist only of printable ASCII characters other than '='"

/** Ports upstream's `IsValidPortNum`. */
export const validatePortNumber = (port: unknown): ErrorMessages =>
  typeof port === 'number' && port >= 1 && port <= 65_535 ? [] : [formatInclusiveRangeError(1, 65_535)]

/** Ports `IsValidPortName`: at most 15 characters from `a-z0-9-`, including at least one letter. */
export function validatePortName(name: string): ErrorMessages {
  return [
    ...validateMaxLength(name, 15),
    ...(/^[-a-z0-9]+$/.test(name) ? [] : ['must contain only alpha-numeric characters (a-z, 0-9), and hyphens (-)']),
    ...(/[a-z]/.test(name) ? [] : ['must contain at least one letter (a-z)']),
    ...(name.includes('--') ? ['must not contain consecutive hyphens'] : []),
    ...(name.startsWith('-') || name.endsWith('-') ? ['must not begin or end with a hyphen'] : []),
  ]
}

/** Ports `path.IsValidPathSegmentName`, used for example for Role names. */
export function validatePathSegmentName(value: string): ErrorMessages {
  if (value === '.' || value === '..') return [`may not be '${value}'`]
  return ['/', '%'].filter((illegal) => value.includes(illegal)).map((illegal) => `may not contain '${illegal}'`)
}

/** Ports `IsDomainPrefixedPath`. The characters after the domain are not validated. */
export function validateDomainPrefixedPath(value: string): ErrorMessages {
  const [, domain = '', path = ''] = /^([^/]*)\/(.*)$/s.exec(value) ?? []
  if (domain === '' || path === '') return ['must be a domain-prefixed path (such as "acme.io/foo")']
  return validateDns1123Subdomain(domain)
}
