# frozen_string_literal: true

Shop.routes.draw do
  devise_for :users
  devise_for :admins
  devise_for :sellers, class_name: 'User'
  root 'pages#show'
  get '/admins_only' => 'pages#admins_only'
  %w[plain devices reset forget remember_first again clerk employee token end_device become others
     leave way_back remember_only support readings contents replace end_late].each do |name|
    post "/#{name}" => "pages##{name}"
  end
end
