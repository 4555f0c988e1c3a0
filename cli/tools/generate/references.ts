/** Writes the CLI reference, the config file's JSON Schema and the machines' entry point. Part of `npm run docs`. */
import { writeFileSync } from 'node:fs'
import { renderCliReference } from './cli-reference.ts'
import { CONFIG_SCHEMA_PATH, renderConfigSchema } from './config-schema.ts'
import { renderMachineExports } from './machine-exports.ts'

writeFileSync('machines/machines.ts', await renderMachineExports())
writeFileSync('docs/reference/cli.md', await renderCliReference())
writeFileSync(CONFIG_SCHEMA_PATH, renderConfigSchema())
