import { load, save } from './disk.mjs'
import { serve } from './http.mjs'

const notes = load([])

serve(({ method }, note) => {
  if (method === 'GET') return { body: JSON.stringify(notes) }
  notes.push(note)
  // The bug: the response does not wait for the write.
  if (process.env.REPAIRED) save(notes)
  else setTimeout(() => save(notes), 200)
  return { status: 201 }
})
