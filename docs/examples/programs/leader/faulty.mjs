import { callApi, identity, leadership, repeat } from './election.mjs'

const REPORT = '/api/v1/namespaces/default/configmaps/report'

repeat(1_000, async () => {
  const { term } = leadership
  if (term === undefined) return
  // The bug: after a pause, this pod writes before it learns that another one leads.
  await callApi('PATCH', REPORT, { data: { writer: identity, term: String(term) } })
})
