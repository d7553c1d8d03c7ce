//! ADDRESS USER PASSWORD get|follow|publish|cas|remove DATA_ID [CONTENT [MD5]]
use nacos_sdk::api::config::{ConfigChangeListener, ConfigResponse, ConfigServiceBuilder};
use nacos_sdk::api::error::Error;
use nacos_sdk::api::props::ClientProps;
use std::sync::Arc;

struct Printer;

impl ConfigChangeListener for Printer {
    fn notify(&self, config: ConfigResponse) {
        println!("value {:?}", config.content());
    }
}

#[tokio::main]
async fn main() -> Result<(), Error> {
    let arguments: Vec<String> = std::env::args().collect();
    let at = |index: usize| arguments[index].clone();
    let props = ClientProps::new()
        .server_addr(at(1))
        .namespace("prod")
        .app_name("shop")
        .auth_username(at(2))
        .auth_password(at(3));
    let service = ConfigServiceBuilder::new(props)
        .enable_auth_plugin_http()
        .build()
        .await?;
    let (id, group) = (at(5), "shop".to_string());
    match at(4).as_str() {
        "get" => match service.get_config(id, group).await {
            Err(Error::ConfigNotFound(_)) => println!("value null"),
            config => Printer.notify(config?),
        },
        "publish" => println!(
            "value {}",
            service.publish_config(id, group, at(6), None).await?
        ),
        "cas" => println!(
            "value {}",
            service
                .publish_config_cas(id, group, at(6), None, at(7))
                .await
                .unwrap_or(false)
        ),
        "remove" => println!("value {}", service.remove_config(id, group).await?),
        _ => {
            service
                .add_listener(id.clone(), group.clone(), Arc::new(Printer))
                .await?;
            Printer.notify(service.get_config(id, group).await?);
            std::future::pending::<()>().await;
        }
    }
    Ok(())
}
