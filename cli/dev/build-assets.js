/** Bundles the inspector's page, its editor and the playground's worker. */
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { build } from 'vite'
import { collectNotices, listBundledFiles } from './licenses/notices.js'

export const INSPECTOR_ASSETS = {
  'app.js': 'main.tsx',
  'editor.js': 'editor.ts',
  'worker.js': 'worker.ts',
  'style.css': 'style.css',
}

/** @param {keyof typeof INSPECTOR_ASSETS} name */
export async function buildInspectorAsset(name) {
  const entry = fileURLToPath(new URL(`../inspector/web/${INSPECTOR_ASSETS[name]}`, import.meta.url))
  if (name.endsWith('.css')) return { code: readFileSync(entry, 'utf8'), notices: [] }
  // Only the editor has exports, which the page reads from this global variable.
  const lib = { entry, name: 'orreryEditor', formats: ['iife'] }
  const [{ output }] = await build({
    configFile: false,
    logLevel: 'warn',
    oxc: { jsx: { development: false } },
    build: { lib, write: false, target: 'es2022', minify: true },
  })
  return { code: output[0].code, notices: collectNotices(listBundledFiles(output)) }
}
