// Made by vite.config.ts.
declare module "virtual:default-steps" {
  const steps: { instances: number; percents: number[]; interval: string };
  export default steps;
}
