// Uses the client that generated_test.py generates.
import { Api, TallyEchoColour } from "./api";

declare const process: { argv: string[] };

function expect(actual: unknown, expected: unknown): void {
  if (actual !== expected) throw new Error(`${actual} is not ${expected}`);
}

async function main(): Promise<void> {
  const { cluster, counter } = new Api({ baseUrl: process.argv[2] });
  const target = { key: "a/b c" };
  expect((await counter.counterAdd(target, { by: "2" })).data.total, "2");
  expect((await counter.counterAddTwice(target, {})).data.total, "4");
  const echo = { fullName: "Zoë", children: [{ colour: TallyEchoColour.GREEN }] };
  expect((await counter.counterEcho(target, echo)).data.children?.[0].colour, "GREEN");

  // @ts-expect-error: tally.Add has no such field
  const mistyped = await counter.counterAdd(target, { bye: "1" }).catch((x) => x);
  expect(mistyped.error.error, "wrong_message");

  expect((await cluster.getStatus()).data.leader, "n1");
  expect((await cluster.listEntities("counter")).data.keys[0], target.key);
  expect((await cluster.getRegion("counter")).data.partitions[0].stage, "running");
  expect((await cluster.changeRegion("counter", { weights: { 0: 2 } })).data.region, "counter");
}

main();
