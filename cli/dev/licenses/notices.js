/** Collects the licence notices that must accompany a bundle. */
import { readdirSync, readFileSync } from 'node:fs'
import { join, posix, resolve, sep } from 'node:path'
import { ROOT } from '../install.js'

export const NOTICES_FILE = 'third-party-licenses.md'

const PACKAGE_FOLDER = /^.*\/node_modules\/(@[^/]+\/)?[^/]+/
const LICENSE_FILE = /^(licen[cs]e|copying)(?!.*\.([cm]?[jt]s|map)$)/i
/** These files add to a licence, but do not replace it. */
const ATTRIBUTION_FILE = /^(notice|third.?party)(?!.*\.([cm]?[jt]s|map)$)/i
/** The licences that `upstream.txt` and the packages below refer to. Their texts are in this folder. */
const STANDARD_LICENSES = ['Apache-2.0', 'BSD-3-Clause', 'MIT']

/** The files whose first comment is a licence that their package has no file for. */
const LICENSE_HEADERS = {
  '@bufbuild/protobuf': ['dist/esm/index.js', 'dist/esm/wire/varint.js'],
}

/** These packages name their licence and its holder, but do not include its text. */
const LICENSE_STATEMENTS = {
  '@docsearch/css': 'Copyright Algolia, Inc. and contributors. Distributed under the MIT licence, whose text is below.',
}

/** Section 3.1 of EPL-2.0 requires a statement of where the source code is. */
const SOURCE_STATEMENTS = {
  elkjs: `Copyright (c) 2017, 2021 Kiel University and others.
elkjs and the Eclipse Layout Kernel (ELK) are distributed here under EPL-2.0, minified but otherwise unchanged.
Their source code is available under that licence at https://github.com/kieler/elkjs and https://github.com/eclipse/elk.
They include parts of EMF (https://github.com/eclipse-emf/org.eclipse.emf) and Xtext (https://github.com/eclipse/xtext)
under EPL-2.0, and parts of Google's Guava and GWT under Apache-2.0.`,
}

const readText = (...path) => readFileSync(resolve(ROOT, ...path), 'utf8')

/** The texts are indented, so that Markdown shows them as they are. */
function renderSection(title, texts) {
  const body = texts.map((text) => text.trimEnd()).join('\n\n')
  return `## ${title}\n\n${body.replaceAll(/^(?=.)/gm, '    ')}\n`
}

/**
 * Returns the notices of a bundle as sections of Markdown: our licence, those of the bundled packages, and the credits
 * of upstream projects. Equal notices of two bundles are equal strings.
 *
 * @param {readonly string[]} files The bundled files, absolute or relative to the repository root.
 * @throws {Error} When a bundled package has no licence text.
 */
export function collectNotices(files) {
  const packages = [...findPackageFolders(files)].map(([root, folders]) => renderPackage(root, [...folders].sort()))
  return [
    '# Licences\n',
    renderSection('kube-orrery', [readText('LICENSE')]),
    renderSection('Upstream projects', [readText('cli/dev/licenses/upstream.txt')]),
    ...packages.sort(),
    ...STANDARD_LICENSES.map((id) => renderSection(id, [readText(`cli/dev/licenses/${id}.txt`)])),
  ]
}

/** Returns the text of a `NOTICES_FILE` for the sections of one or more bundles. */
export const renderNotices = (sections) => [...new Set(sections)].join('\n')

/** Lists the source files of a bundle. An ID that starts with a null character is a module of the bundler. */
export const listBundledFiles = (chunks) =>
  chunks.flatMap(({ moduleIds = [] }) => moduleIds).filter((id) => !id.startsWith('\0'))

/** A Rolldown plugin that writes the `NOTICES_FILE` of its build. */
export const licenseNotices = {
  name: 'license-notices',
  generateBundle(_, bundle) {
    const notices = collectNotices(listBundledFiles(Object.values(bundle)))
    this.emitFile({ type: 'asset', fileName: NOTICES_FILE, source: renderNotices(notices) })
  },
}

/** Maps the root of each package to the folders above its bundled files, since a subfolder may have its own licence. */
function findPackageFolders(files) {
  const packages = new Map()
  for (const file of files) {
    const path = resolve(ROOT, file).replaceAll(sep, '/')
    const root = PACKAGE_FOLDER.exec(path)?.[0]
    if (root === undefined) continue
    const folders = packages.get(root) ?? new Set()
    for (let folder = posix.dirname(path); folder.startsWith(root); folder = posix.dirname(folder)) folders.add(folder)
    packages.set(root, folders)
  }
  return packages
}

function renderPackage(root, folders) {
  const { name, version, license = 'see below' } = JSON.parse(readText(root, 'package.json'))
  const headers = (LICENSE_HEADERS[name] ?? []).map((file) => readLicenseHeader(join(root, file)))
  const licenses = [...readMatchingFiles(folders, LICENSE_FILE), ...headers]
  if (licenses.length === 0) licenses.push(...readReadmeLicenses(root))
  if (name in LICENSE_STATEMENTS) licenses.push(LICENSE_STATEMENTS[name])
  if (licenses.length === 0)
    throw new Error(
      `${name} ${version} is bundled, but has no licence text in ${root}.\n` +
        'If a source file starts with its licence, add that file to LICENSE_HEADERS in cli/dev/licenses/notices.js. Otherwise, do not bundle the package.',
    )
  const texts = [...licenses, ...readMatchingFiles(folders, ATTRIBUTION_FILE)]
  if (name in SOURCE_STATEMENTS) texts.unshift(SOURCE_STATEMENTS[name])
  return renderSection(`${name} ${version}: ${license}`, texts)
}

const readMatchingFiles = (folders, pattern) =>
  folders
    .flatMap((folder) => readdirSync(folder, { withFileTypes: true }))
    .filter((entry) => entry.isFile() && pattern.test(entry.name))
    .map(({ parentPath, name }) => readText(parentPath, name))
    .filter((text) => text.trim() !== '')

/** Some packages have the MIT licence only in their README. A section that merely names a licence does not count. */
const readReadmeLicenses = (root) =>
  readMatchingFiles([root], /^readme\.md$/i)
    .flatMap((text) => text.split(/^#+ /m))
    .filter((section) => /^licen[cs]e.*Copyright.*Permission is hereby granted/is.test(section))

function readLicenseHeader(file) {
  const comment = /^\/\/ Copyright .*\n(\/\/.*\n)+/m.exec(readText(file))?.[0]
  if (comment === undefined)
    throw new Error(`${file} no longer has a licence comment. Update LICENSE_HEADERS in cli/dev/licenses/notices.js.`)
  return comment.replaceAll(/^\/\/ ?/gm, '')
}
