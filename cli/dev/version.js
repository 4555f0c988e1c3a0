/** `npm run release:version`: turns the changesets into a new version and a section of docs/CHANGELOG.md. */
import { execSync } from 'node:child_process'
import { renameSync } from 'node:fs'

// Changesets writes only to the changelog beside package.json.
renameSync('docs/CHANGELOG.md', 'CHANGELOG.md')
try {
  execSync('npm run changeset -- version', { stdio: 'inherit' })
} finally {
  renameSync('CHANGELOG.md', 'docs/CHANGELOG.md')
}
execSync('npm install --package-lock-only --ignore-scripts', { stdio: 'inherit' })
