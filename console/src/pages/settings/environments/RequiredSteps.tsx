// The rule that each change of an environment is rolled out in steps.
import { useState, type FormEvent } from "react";
import {
  Alert,
  Button,
  Group,
  Modal,
  NumberInput,
  SimpleGrid,
  Stack,
  Switch,
  TagsInput,
  Text,
  TextInput,
} from "@mantine/core";
import { useMutation, useQuery } from "@tanstack/react-query";
import defaultSteps from "virtual:default-steps";

import { applicationsQuery } from "../../../api/rights";
import { Failure } from "../../../components/Failure";
import { useTexts } from "../../../i18n";
import { texts as grayTexts } from "../../config/gray/texts";
import { change, changeRules, type Ruled } from "./change";
import { texts } from "./texts";

function Form({ environment, close }: { environment: Ruled; close: () => void }) {
  const t = useTexts(texts);
  const ofGray = useTexts(grayTexts);
  const { name, steps = defaultSteps } = environment;
  const [isOn, setOn] = useState(environment.steps !== undefined);
  const [instances, setInstances] = useState<string | number>(steps.instances ?? "");
  const [percents, setPercents] = useState((steps.percents ?? []).map(String));
  const [every, setEvery] = useState(steps.every ?? "");
  const [exempt, setExempt] = useState(environment.exempt ?? []);
  const applications = useQuery(applicationsQuery).data ?? [];
  const save = useMutation({
    mutationFn: async () => {
      const wanted = { instances: Number(instances) || undefined, percents: percents.map(Number), every };
      if (environment.ofTeam) return changeRules(environment, { steps: isOn ? wanted : null });
      await change(name, isOn ? { steps: wanted, exempt } : { steps: null, exempt: [] });
    },
    onSuccess: close,
  });
  const submit = (event: FormEvent) => {
    event.preventDefault();
    save.mutate();
  };
  const isRemoved = !isOn && environment.steps !== undefined;
  return (
    <Stack component="form" gap="sm" onSubmit={submit}>
      <Text size="sm" c="dimmed">
        {t("steps_advice")}
      </Text>
      <Switch label={t("require_steps")} checked={isOn} onChange={(event) => setOn(event.currentTarget.checked)} />
      {isOn && (
        <>
          <SimpleGrid cols={{ base: 1, xs: 2 }} verticalSpacing="sm">
            <NumberInput
              label={ofGray("first_step")}
              value={instances}
              onChange={setInstances}
              min={0}
              max={100}
              allowDecimal={false}
            />
            <TextInput
              label={ofGray("every")}
              placeholder={ofGray("every_advice")}
              value={every}
              onChange={(event) => setEvery(event.currentTarget.value)}
              required
            />
          </SimpleGrid>
          <TagsInput
            label={ofGray("percents")}
            value={percents}
            onChange={setPercents}
            splitChars={[",", " ", "%"]}
            acceptValueOnBlur
          />
          {!environment.ofTeam && (
            <TagsInput
              label={t("exempt")}
              description={t("exempt_advice")}
              data={applications.map((one) => one.name)}
              limit={20}
              value={exempt}
              onChange={setExempt}
              splitChars={[",", " "]}
              acceptValueOnBlur
            />
          )}
        </>
      )}
      {isRemoved && (
        <Alert color="caution" py="xs">
          {t("steps_question", { name })}
        </Alert>
      )}
      {save.error && <Failure error={save.error} />}
      <Group justify="end">
        <Button variant="default" onClick={close}>
          {ofGray("cancel")}
        </Button>
        <Button type="submit" color={isRemoved ? "caution" : undefined} loading={save.isPending}>
          {isRemoved ? t("steps_action") : ofGray("save")}
        </Button>
      </Group>
    </Stack>
  );
}

export function RequiredSteps(environment: Ruled) {
  const t = useTexts(texts);
  const [isOpen, setOpen] = useState(false);
  const close = () => setOpen(false);
  const title = t("steps_of", { name: environment.name });
  const state = t(environment.steps ? "steps_required" : "no_steps");
  return (
    <>
      <Button
        size="compact-sm"
        variant="default"
        aria-label={`${title}: ${state}`}
        aria-haspopup="dialog"
        onClick={() => setOpen(true)}
      >
        {state}
      </Button>
      {isOpen && (
        <Modal opened onClose={close} title={title} size="lg">
          <Form environment={environment} close={close} />
        </Modal>
      )}
    </>
  );
}
