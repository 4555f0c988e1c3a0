import { expect, test } from 'vitest'
import { COMPONENTS, findComponent } from '#machines/components'
import { getComponentMachine } from '#runtime/cluster/statecharts/draw-component'
import { layoutComponentFlow, renderComponentSvg } from '#runtime/diagrams/component'
import { HEIGHT_WITHIN_MARGINS_PX } from '#runtime/diagrams/page'
import { describeStatechart } from '#runtime/diagrams/statechart/model'
import { createTextSlideView } from '#runtime/diagrams/statechart/slide-layout'
import { readSvgSize } from '#runtime/diagrams/svg'
import { drawStatechart } from '#runtime/public-api/diagrams'
import { findSlideDefects, findTextDefects, listShapes } from '#test/support/slide-geometry'

const readText = (svg: string): string =>
  listShapes(svg)
    .flatMap(({ text }) => text ?? [])
    .join(' ')

test.each(
  Object.entries({
    'API server': /Authenticate.*Authorize.*admission.*Store/,
    etcd: /Follower.*Leader.*log on disk/,
    scheduler: /Filter.*Score.*Bind/,
    kcm: /Watch.*Queue.*Compare.*Act.*Workloads.*deployment-controller.*Storage/,
    'node-controller': /heartbeats stop/,
    ccm: /Watch.*Queue.*Compare.*Act.*Nodes.*load balancers for Services/,
    Kubelet: /one for each pod.*Mount volumes.*Prepare sandbox.*Pull image.*Start container/,
    'kube-proxy': /Write rules.*netfilter/,
    'container-runtime': /^containerd.*Created.*Running.*Exited.*pod-sandbox/,
    crio: /^cri-o.*cri-o one per process/,
    'cri-dockerd': /^docker.*image-pull/,
  }),
)('the picture of %s shows its work', async (name, work) => {
  expect(readText(await drawStatechart(name))).toMatch(work)
})

test.each(COMPONENTS)('$name fits on one legible slide, with every purpose', async (component) => {
  const slides = await drawStatechart(component.name, { slide: true })
  expect(slides.map(findSlideDefects)).toEqual([[]])
  const purposes = component.groups ? Object.values(component.groups) : component.parts.map(({ purpose }) => purpose)
  for (const text of [component.purpose, component.peers, ...purposes]) expect(readText(slides.join())).toContain(text)
})

test.each(COMPONENTS)('$name says whom it talks to, and has no command-line help', async ({ name, peers }) => {
  const text = readText(await drawStatechart(name))
  expect(text).toContain(peers)
  expect(text).not.toContain('orrery')
})

test.each(COMPONENTS)('$name fits between the margins of a page', async ({ name }) => {
  const svg = await drawStatechart(name)
  expect(readSvgSize(svg).height).toBeLessThanOrEqual(HEIGHT_WITHIN_MARGINS_PX)
  expect(findTextDefects(svg)).toEqual([])
})

test.each(COMPONENTS.filter(({ main }) => main === undefined))(
  '$name describes each of its groups',
  ({ groups = {}, parts }) => {
    expect(Object.keys(groups)).toEqual([...new Set(parts.map(({ group }) => group))])
  },
)

test.each(COMPONENTS)('the aliases and regions of $name are its own', (component) => {
  for (const alias of component.aliases) expect(findComponent(alias)).toBe(component)
  const { states } = describeStatechart(getComponentMachine(component.main?.machine ?? component.process))
  expect(states.map(({ path }) => path)).toEqual(expect.arrayContaining(Object.keys(component.regions ?? {})))
})

test.each(['mermaid', 'dot', 'plantuml'] as const)('%s has the flow without the boxes', async (format) => {
  const text = await drawStatechart('kubelet', { format })
  for (const part of ['Mount volumes', 'deleted, evicted or finished', 'Talks to the API server'])
    expect(text).toContain(part)
  expect(text).not.toContain('probe-worker')
})

test('a narrow picture keeps to its width, and marks a troubled box', async () => {
  const flow = await layoutComponentFlow(
    createTextSlideView(describeStatechart(getComponentMachine('pod-worker')), {}),
    560,
  )
  const box = { machine: 'lease', purpose: 'Renews', count: 'one' }
  const boxes = [{ ...box, status: '1 retrying', isTroubled: true }]
  const svg = renderComponentSvg({ title: 'kubelet', purpose: '', main: { ...box, flow }, boxes }, { widthPx: 560 })
  expect(svg).toMatch(/^<svg[^>]* width="560".*class="troubled".*1 retrying/s)
})

test('an unknown name is rejected with the nearest one', async () => {
  await expect(drawStatechart('kublet')).rejects.toMatchObject({
    name: 'DiagramOptionsError',
    message: expect.stringContaining('did you mean kubelet?'),
  })
})
