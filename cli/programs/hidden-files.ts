/** Which of the host's hidden files belong to a program's image. Paths may have either separator. */

const toAlternatives = (names: string): string => `\\.(?:${names.split(/\s+/).join('|')})`
const matchSegment = (pattern: string, flags = ''): RegExp =>
  new RegExp(`(?:^|[/\\\\])(?:${pattern})(?:[/\\\\]|$)`, flags)

/** Build output is listed, and not secrets alone, because an unknown hidden folder may hold some tool's credentials. */
const HIDDEN_BUILD_FOLDER = toAlternatives(`adonisjs astro build compiled contentlayer dist docusaurus esbuild gen
  generated keystone mastra medusa mesh next nitro nuxt open-next out output prisma react-router redwood solid strapi
  svelte-kit tanstack vinxi vite webpack well-known`)

/** Matches a path in which hidden files are readable, other than secrets. */
export const BUILD_OUTPUT = matchSegment(`dist|build|${HIDDEN_BUILD_FOLDER}`)

/**
 * Matches a path that is withheld wherever it is: also in build output, in a dependency, and if it is imported.
 * Variants and backups count too, such as `.prod.env` and `.npmrc.bak`.
 */
export const SECRET = matchSegment(
  toAlternatives(String.raw`(?:env(?:rc)?|npmrc|dev\.vars)(?:[._~\d-][^/\\]*)? [^/\\]+\.env
    yarnrc(?:\.yml)? sentryclirc git git-credentials gitconfig hg svn
    ssh gnupg aws azure gcloud kube docker dockercfg netrc pgpass my\.cnf pypirc htpasswd vault-token
    terraform(?:rc|\.d)? (?:secrets?|credentials)(?:\.\w+)? config[/\\](?:gcloud|gh)`),
  'i',
)

/** Whether a path in a package is hidden and no build output. A build's cache is large, and changes by itself. */
export function isHiddenFromImage(path: string): boolean {
  if (path.endsWith('.next/cache')) return true
  return /(?:^|\/)\.[^/]*$/.test(path) && (SECRET.test(path) || !BUILD_OUTPUT.test(path))
}
