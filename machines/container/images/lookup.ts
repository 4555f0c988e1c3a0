/**
 * Finds what the catalogue says about an image. A name matches a row by its repository, by the last part of its
 * repository, or by a word of its tag. It never matches by a substring: `acme/alpine-tours` is an unknown image.
 */
import { parseImageName } from '#api/meta/image-name'
import { memoize } from '#base/collections/memoize'
import { matchesWildcard } from '#base/wildcard'
import { STOCK_IMAGES } from './catalogue.ts'
import type { BuiltInProfile, StockImage, Version } from './types.ts'

/** What also holds for a namesake: another publisher's image of the same software, or a copy in a private registry. */
type NamesakeFacts = Pick<StockImage, 'shell' | 'missingTools' | 'hasStandaloneNslookup' | 'stressProgram' | 'builtOn'>

export interface ImageFacts extends Partial<StockImage> {
  readonly version: Version
  /** The tools that the default variant of a server lacks. Another tag may have them. */
  readonly doubtfulTools: readonly string[]
}

/** Other names of the same repositories. */
const MIRRORS: readonly (readonly [RegExp, string])[] = [
  [/^(?:(?:index|registry-1)\.docker\.io|mirror\.gcr\.io|public\.ecr\.aws\/docker)\//, 'docker.io/'],
  [/^(?:(?:docker\.io\/)?bitnamilegacy|public\.ecr\.aws\/bitnami)\//, 'docker.io/bitnami/'],
  [/^k8s\.gcr\.io\//, 'registry.k8s.io/'],
]
const LEADING_VERSION = /^(\d+(?:\.\d+)*)/

const getLastPart = (repository: string): string => repository.slice(repository.lastIndexOf('/') + 1)
const isBaseImage = ({ profile }: StockImage): boolean => profile?.toolsOnly === true

/** Adds the fields of the images that a row is built on. `builtOn` is then the base image. */
function inherit(row: StockImage): StockImage {
  if (row.builtOn === undefined || isBaseImage(row.builtOn)) return row
  const { builtOn, ...own } = row
  return { ...inherit(builtOn), ...own }
}

function findRow(repository: string, tag: string): StockImage | undefined {
  const row = STOCK_IMAGES.find(({ repositories }) => repositories.some((each) => matchesWildcard(each, repository)))
  return row === undefined || row.excludedTag?.test(tag) ? undefined : row
}

function findNamesake(name: string): StockImage | undefined {
  return STOCK_IMAGES.find(
    ({ repositories, otherNames = [] }) => otherNames.includes(name) || repositories.map(getLastPart).includes(name),
  )
}

function toNamesakeFacts(row: StockImage): NamesakeFacts {
  const { shell, missingTools, hasStandaloneNslookup, stressProgram, builtOn } = row
  return {
    ...(shell && { shell }),
    ...(missingTools && { missingTools }),
    ...(hasStandaloneNslookup && { hasStandaloneNslookup }),
    ...(stressProgram && { stressProgram }),
    ...(builtOn && { builtOn }),
  }
}

/** For registries under `.test`, the image path selects the pull outcome: `slow4/app` takes four seconds. */
function getTestRegistryProfile(host: string, path: string): BuiltInProfile {
  const folders = path.split('/').slice(0, -1)
  const pull = (['missing', 'private', 'denied', 'broken'] as const).find((outcome) => folders.includes(outcome))
  if (pull !== undefined) return { pull }
  if (folders.includes('flaky')) return { pull: 'flaky', pullMs: 25 }
  if (host === 'refused.test') return { pull: 'refused' }
  const seconds = /(?:^|\/)slow(\d{1,2})\//.exec(path)?.[1]
  return seconds === undefined ? {} : { pullMs: Number(seconds) * 1_000 + 270 }
}

function findReservedRegistryProfile(registry: string, path: string): BuiltInProfile | undefined {
  const [host = ''] = registry.split(':')
  if (host.endsWith('.invalid')) return { pull: 'unknown host' }
  return host.endsWith('.test') ? { pullMs: 40, ...getTestRegistryProfile(host, path) } : undefined
}

/** Returns what is known of a short or full image reference. For an unknown image, every field of a row is undefined. */
export const findImageFacts = memoize((image: string): ImageFacts => {
  // A digest pins the content, but only a tag before it tells the version.
  const [name = ''] = MIRRORS.reduce((text, [mirror, origin]) => text.replace(mirror, origin), image).split('@')
  const { registry, path, reference: tag } = parseImageName(name)
  const exact = findRow(`${registry}/${path}`, tag)
  const found = exact ?? findNamesake(getLastPart(path))
  const row = found && inherit(found)
  const known = exact === undefined ? row && toNamesakeFacts(row) : row
  const variant = STOCK_IMAGES.find(({ variantTag }) => variantTag?.test(tag))
  const hasDoubtfulTools = variant === undefined && row?.shell === undefined && row?.server !== undefined
  const profile = findReservedRegistryProfile(registry, path)
  return {
    ...known,
    ...(variant?.shell && { builtOn: variant, shell: variant.shell }),
    ...(row?.isDataStore || row?.database ? { isDataStore: true } : {}),
    ...(profile && { profile }),
    version: (row?.versionTag ?? LEADING_VERSION).exec(tag)?.[1]?.split('.').map(Number) ?? [],
    doubtfulTools: (hasDoubtfulTools && row.builtOn?.missingTools) || [],
  }
})

const SERVER_COMMANDS: ReadonlySet<string> = new Set(
  STOCK_IMAGES.flatMap(({ server }) => (server === undefined ? [] : (server.command ?? server.process))),
)
const ONE_OFF_FLAG = /^(?:-t|-v|--version|--help|-\?|--describe-config|--initialize.*)$/i

/** Whether a command on a server image starts the server, rather than a client or a configuration check. */
export function startsBuiltInServer(argv: readonly string[]): boolean {
  const [name] = argv
  if (name === undefined) return true
  const isServer = name.startsWith('-') || SERVER_COMMANDS.has(getLastPart(name))
  return isServer && !argv.some((arg) => ONE_OFF_FLAG.test(arg))
}

/** Whether a page of a stock web server is shorter here than in the image. */
export const isAbridgedPage = (body: string): boolean =>
  STOCK_IMAGES.some(({ web }) => web?.server.kind === 'nginx' && Object.values(web.pages).includes(body))
