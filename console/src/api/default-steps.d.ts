// Made by vite.config.ts.
declare module "virtual:default-steps" {
  const steps: { instances: number; percents: number[]; every: string };
  export default steps;
}
