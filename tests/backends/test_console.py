"""The console in a browser, with the servers that a node uses."""

from harness.browser import run_browser_tests
from harness.object_stores import BUCKET, Swift
from harness.receivers import MailServer, WebhookReceiver


def test_cards_show_postgresql_redis_and_an_object_store(make_postgres, make_redis, closing, tmp_path):
    postgres, redis, store = make_postgres(replicas=1), make_redis(), closing(Swift(tmp_path))
    [replica] = postgres.replicas
    storage = {"path": f"{BUCKET}/shop", **store.settings(store.port)}
    settings = {
        **postgres.settings(),
        **redis.settings(),
        **{f"backup_storage_{name}": value for name, value in storage.items()},
    }
    replica.kill()
    run_browser_tests(
        "storage",
        settings,
        primary=postgres.primary.address,
        stopped_replica=replica.address,
        redis=redis.primary.address,
    )
    assert any(name.endswith(".ccbackup") for name in store.names())


def test_form_subscribes_mail_and_chat_receivers(closing):
    mail, slack = closing(MailServer()), closing(WebhookReceiver())
    dingtalk = closing(WebhookReceiver(response_body=b'{"errcode": 0, "errmsg": "ok"}'))
    settings = {
        "notifications_receivers": "any",
        "notifications_mail_server": f"smtp://{mail.address}",
        "notifications_mail_starttls": "never",
    }
    run_browser_tests("receivers", settings, slack=slack.at("/hook"), dingtalk=dingtalk.at("/send?access_token=x"))
    assert [message["To"] for message in mail.received] == ["ops@example.com", "unknown@example.com, dev@example.com"]
    assert slack.received[0].json()["blocks"]
    assert "&sign=" in dingtalk.received[0].path
