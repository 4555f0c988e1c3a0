/**
 * The models and mistakes were written from the guides, without knowledge of the runner and before any run.
 * Do not strengthen a model or replace a mistake to raise the count.
 */
import { batch } from './batch.ts'
import { database } from './database.ts'
import { maintenance } from './maintenance.ts'
import { release } from './release.ts'
import { site } from './site.ts'

export const APPLICATIONS = [release, site, database, maintenance, batch]
