// Keeps one JSON value on the pod's volume.
import { existsSync, readFileSync, writeFileSync } from 'node:fs'

const FILE = '/data/state.json'

export const load = (initial) => (existsSync(FILE) ? JSON.parse(readFileSync(FILE, 'utf8')) : initial)
export const save = (state) => writeFileSync(FILE, JSON.stringify(state))
